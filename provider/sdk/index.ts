/** The plugin's resources and functions, for programs. */
export * from "./authorizedKeys";
export * from "./backupAccess";
export * from "./cloud";
export * from "./cloudRef";
export * from "./connection";
export type * from "./definitions/app";
export type * from "./definitions/inputs";
export type * from "./definitions/job";
export type * from "./definitions/pod";
export type * from "./definitions/schedule";
export * from "./hostConfig";
export * from "./provider";
export * from "./secrets";
export * from "./servers";
export * from "./services";
export * from "./workData";
