/** Which Mesos the lab runs: a package of Mesos or clusterd that its user names, or the lab's own. */
import { execFileSync } from "node:child_process";

/** `distribution` in a stack file. The lab's repository serves the package. */
export interface MesosDistribution {
    readonly kind: "apt";
    readonly package: string;
    readonly version?: string;
    readonly flavour?: "clusterd";
}

/** The file that the user has named, which lab/settings.mjs checks; undefined for the lab's own Mesos. */
export function realMesos(env = process.env): string | undefined {
    const file = env["PULUMI_MESOS_LAB_MESOS"];
    return file === "" ? undefined : file;
}

export function mesosDistribution(env = process.env): MesosDistribution {
    const file = realMesos(env);
    if (file === undefined) return { kind: "apt", package: "mesos" };
    const readField = (field: string): string =>
        execFileSync("dpkg-deb", ["--field", file, field], { encoding: "utf8" }).trim();
    const name = readField("Package");
    if (/aventer|clusterd/.test(name)) return { kind: "apt", package: name, flavour: "clusterd" };
    // The lab's own package may have the same name.
    return { kind: "apt", package: name, version: readField("Version") };
}

/** Puts the distribution into the text of the bare site. */
export function declareDistribution(text: string, env = process.env): string {
    const fields = Object.entries(mesosDistribution(env)).map(
        ([name, value]) => `${name}: ${name === "version" ? JSON.stringify(value) : String(value)}`,
    );
    return text.replace("{kind: apt, package: mesos}", `{${fields.join(", ")}}`);
}
