/** How a verb declares that it changes the site. */

export interface SiteChange {
    readonly stack?: string | undefined;
    readonly cwd?: string | undefined;
    /** It is brief and often unattended, so it waits for the lock, and others wait for it. @default false */
    readonly isRoutine?: boolean;
}

/** @returns undefined if this command line changes nothing, as in a dry run */
export type FindChange = (
    options: Readonly<Record<string, unknown>>,
    args: readonly string[],
) => SiteChange | undefined;

/** For a verb with `--stack` and `--cwd`. @param settings `unless` names the option of a dry run */
export const changesStack =
    ({ unless = "", isRoutine = false }): FindChange =>
    (options) => {
        const { stack, cwd } = options as SiteChange;
        return options[unless] === true ? undefined : { stack, cwd, isRoutine };
    };
