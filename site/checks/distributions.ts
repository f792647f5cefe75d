/** `distribution` of the site, its pools and its hosts: signatures, and what Marathon and Metronome need from it. */
import { formatPath } from "../fieldPath";
import { distributionOf } from "../plan/distribution";
import { resolveHosts } from "../plan/hosts";
import type { Distribution, SiteConfig } from "../schema";
import { checkAptRepository } from "./aptRepository";
import type { CheckInput, Report } from "./report";
import { checkSources } from "./sources";

/** Every distribution in the stack file, with its path. */
export function listDistributions(site: SiteConfig): [path: string, distribution: Distribution][] {
    const all: [string, Distribution][] = [["distribution", site.distribution]];
    for (const section of ["pools", "hosts"] as const)
        for (const [name, { distribution }] of Object.entries<{ distribution?: Distribution }>(site[section]))
            if (distribution !== undefined) all.push([formatPath([section, name, "distribution"]), distribution]);
    return all;
}

function checkKey(path: string, { repository, key }: { repository?: string; key?: string }, report: Report): void {
    const option = /\b(trusted=yes|signed-by=[^\s\]]+)/.exec(repository ?? "")?.[1];
    if (key !== undefined && repository === undefined)
        report.addError("REPOSITORY_KEY", `${path}.key`, "there is no repository for this key", {
            fix: "add `repository`, or remove the key",
        });
    else if (key !== undefined && option !== undefined)
        report.addError("REPOSITORY_KEY", `${path}.repository`, "this option contradicts `key`", {
            value: option,
            fix: "remove the option",
        });
    else if (option === "trusted=yes")
        report.addWarning(
            "REPOSITORY_UNSIGNED",
            `${path}.repository`,
            "packages are installed as root without a check of their signature",
            {
                value: option,
                fix: "remove the option, and set `key` to the repository's public key",
            },
        );
}

function checkJavaBindings(kind: "marathon" | "metronome", { site, hosts }: CheckInput, report: Report): void {
    const { members = [], mesosLibrary, mesosDriver } = site[kind] ?? {};
    if (mesosDriver === "http" && mesosLibrary !== undefined)
        report.addError("JAVA_BINDINGS", `${kind}.mesosLibrary`, "the HTTP driver uses no library", {
            value: mesosLibrary,
            fix: `remove it, or set ${kind}.mesosDriver to native`,
        });
    const affected = resolveHosts(members, hosts).filter((host) => distributionOf(site, host).flavour === "clusterd");
    if (mesosDriver === "native" && affected.length > 0 && mesosLibrary === undefined)
        report.addWarning(
            "JAVA_BINDINGS",
            `${kind}.members`,
            "the native driver does not start with clusterd's libmesos, which has no Java bindings",
            {
                value: affected.map(({ name }) => name),
                fix: `remove ${kind}.mesosDriver, or set ${kind}.mesosLibrary to another libmesos.so`,
            },
        );
}

export function checkDistributions(input: CheckInput, report: Report): void {
    for (const [path, distribution] of listDistributions(input.site)) {
        if (distribution.kind === "apt")
            checkAptRepository(`${path}.repository`, distribution.repository ?? "", report);
        if (distribution.kind === "apt" || distribution.kind === "dnf") checkKey(path, distribution, report);
    }
    checkSources(input, report);
    checkJavaBindings("marathon", input, report);
    checkJavaBindings("metronome", input, report);
}
