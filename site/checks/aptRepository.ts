/** Lines for apt, in the one-line format of sources.list(5). With one malformed line, apt reads none of a host's lists. */
import { hideUrlCredentials } from "../../common/urlCredentials";
import type { Report } from "./report";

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

export function checkAptRepository(path: string, repository: string, report: Report): void {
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
