/** Names of the analysts' tokens. The plugin needs them too, and must not import the planner with its templates. */

export const tokenSecret = (name: string): string => `analysis-${name}-token`;
export const isAnalysisToken = (secret: string): boolean => /^analysis-.+-token$/.test(secret);
