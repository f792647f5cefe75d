import { execFileSync } from "node:child_process";
import { join } from "node:path";

/** The path of the pinned aliBuild, which the first call installs. */
export function findAliBuild(): string {
    const python36 = process.env["PULUMI_MESOS_PYTHON36"];
    if (python36 !== undefined) return join(python36, "aliBuild");
    const script = 'import { ensureAliBuild } from "./toolchain/alibuild.mjs"; console.log(await ensureAliBuild());';
    const options = { cwd: join(__dirname, "../.."), encoding: "utf8" } as const;
    const output = execFileSync(process.execPath, ["--input-type=module", "-e", script], options);
    return `${output.trim().split("\n").at(-1)}/bin/aliBuild`;
}
