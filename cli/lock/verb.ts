import { type OptionsOf, stackVerb } from "../verb";

const declareUnlock = () =>
    stackVerb("unlock", {
        summary: "show which command holds the site's lock, or free the lock",
        description:
            "Shows which command holds the site's lock. Changes nothing without --force. The lock of a command that was killed or disconnected expires within a minute.",
        changesSite: false,
        exitStatuses: {
            0: "the site is not locked, or the lock was removed",
            1: "it is locked",
            3: "none of the hosts that keep the lock answers",
        },
    }).option("--force", "free the lock, which stops the command that holds it");

export type UnlockOptions = OptionsOf<typeof declareUnlock>;

export const unlockVerb = () =>
    declareUnlock().action(async (options) => {
        const { runUnlock } = await import("./command");
        process.exitCode = await runUnlock(options);
    });
