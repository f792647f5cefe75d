/** `distribution` of the site, its pools and its hosts: signatures, and what Marathon and Metronome need from it. */
import { hideUrlCredentials } from "../../common/urlCredentials";
import { formatPath } from "../fieldPath";
import { distributionOf } from "../plan/distribution";
import { resolveHosts } from "../plan/hosts";
import type { Distribution, SiteConfig } from "../schema";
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

interface LineFault {
    readonly message: string;
    readonly fix: string;
}

const isUri = (word: string): boolean => /^[a-z][\w+.-]*:\S/i.test(word);

function findLineFault(line: string): LineFault | undefined {
    const match = /^deb(?:-src)?\s+(?:\[([^\]]*)\]\s+)?(.*)$/.exec(line);
    if (match === null) {
        const completed = `deb ${hideUrlCredentials(line)}${/\s/.test(line) ? "" : " ./"}`;
        return {
            message: 'a line for apt must begin with "deb"',
            fix: /^\w+:\//.test(line) ? `"${completed}"` : "copy the line from the repository's instructions",
        };
    }
    const [, options = "", rest = ""] = match;
    if (rest.startsWith("[") || options.split(/\s+/).some((option) => option !== "" && !/^[^=]+=./.test(option)))
        return { message: "the options cannot be read", fix: "write them like [arch=amd64], followed by a space" };
    // apt itself fills in $(ARCH).
    if (/\$\((?!ARCH\))|\$\{|`|\s\$\w/.test(line))
        return { message: "apt does not expand shell variables or commands", fix: "write the value itself" };
    const [uri = "", suite, ...components] = (rest.match(/(?:"[^"]*"|\[[^\]]*\]|\S)+/g) ?? []).map((word) =>
        word.replaceAll('"', ""),
    );
    if (!isUri(uri)) return { message: "the repository's URL has no scheme", fix: "begin it with https://" };
    if (suite === undefined)
        return { message: "the suite is missing", fix: 'add it with a component, or "./" for a flat repository' };
    if (suite.endsWith("/") && components.length > 0)
        return { message: "a suite that ends with / takes no components", fix: "remove the slash or the components" };
    if (!suite.endsWith("/") && components.length === 0)
        return { message: "the component is missing", fix: 'add one, such as "main", or end a flat repository with /' };
    return undefined;
}

/** Lines for apt, in the one-line format of sources.list(5). With one malformed line, apt reads none of a host's lists. */
function checkAptRepository(path: string, repository: string, report: Report): void {
    for (const written of repository.split("\n")) {
        const line = written.replace(/#.*/, "").trim();
        const fault = line === "" ? undefined : findLineFault(line);
        if (fault === undefined) continue;
        // A # in a password starts a comment, and what is left of the login is not recognisable as one.
        const isLoginCut = /\/\/\S*#\S*@/.test(written);
        report.addError("REPOSITORY_LINE", path, fault.message, {
            value: written,
            allowed: "deb [OPTIONS] URL SUITE COMPONENT…, or deb [OPTIONS] URL ./",
            fix: isLoginCut ? "write # in the password as %23" : fault.fix,
        });
        return;
    }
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
