/** Lab hosts share this machine's clock, so a test ages a site by deploying it in the past. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { copyDir } from "./places";

export const DAY_SEC = 86_400;

/** @returns the variables with which the plugin, which issues the certificates, believes that it is so much earlier */
export function setPluginClockBack(seconds: number): NodeJS.ProcessEnv {
    const file = join(copyDir(), "pastClock.cjs");
    writeFileSync(
        file,
        `const { now } = Date; if (/plugin\\.js$/.test(process.argv[1])) Date.now = () => now() - ${seconds * 1000};`,
    );
    return { NODE_OPTIONS: `--require=${file}` };
}
