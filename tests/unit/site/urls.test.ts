import { checkApp, plainMarathon } from "../../../definitions/marathon";
import { hideUrlCredentials } from "../../../common/urlCredentials";
import { formatIssues } from "../../../site";
import { changed, faultsOf } from "./sites";

const repositoryFaults = (line: string) => faultsOf(changed({ "distribution repository": line }));

test.each([
    ["http://r.example.org/mesos", '"deb http://r.example.org/mesos ./"'],
    ["Types: deb\nURIs: http://r", 'begin with "deb"'],
    ["deb http://r ./\nhttp://s stable main", '"deb http://s stable main"'],
    ["deb http://r", "suite is missing"],
    ["deb http://r stable", "component is missing"],
    ["deb http://r ./ main", "takes no components"],
    ["deb r.example.org ./", "no scheme"],
    ["deb [trusted] http://r ./", "options"],
    ["deb [arch=amd64 http://r ./", "options"],
    ["deb http://r $(lsb_release -cs) main", "shell"],
])("refuses the repository %j", (line, expected) => {
    expect(repositoryFaults(line)).toMatchObject([{ code: "REPOSITORY_LINE" }]);
    expect(formatIssues(repositoryFaults(line))).toContain(expected);
});

test.each([
    "deb file:/srv/mesos /",
    "deb [ arch=amd64,arm64 lang=en ] http://[fd00::1]/m stable main extra # ours",
    "# Mesos\ndeb http://r $(ARCH)/\r\n\ndeb-src http://r ./\n",
])("accepts the repository %j", (line) => {
    expect(repositoryFaults(line)).toEqual([]);
});

test.each([
    "http://ops:hunter2@10.0.0.1:8080",
    "http://ops:a/b@c hunter2@10.0.0.1:8080",
    "http://ops:hunter2#1@10.0.0.1",
    "http:/ops:hunter2@10.0.0.1",
    "ops:hunter2@10.0.0.1:8080",
    "https://hunter2@10.0.0.1",
    "https://10.0.0.1/?access_token=hunter2",
    `http://ops:${"hunter2".repeat(30)}@10.0.0.1`,
])("a message about %s has no password", (url) => {
    for (const issues of [
        faultsOf(changed({ "marathon existing urls": [url] })),
        faultsOf(changed({ "marathon existing": [url] })),
        repositoryFaults(url),
        checkApp({ id: "/a", cmd: "ls", fetch: [{ uri: `${url} x` }] }, plainMarathon),
    ]) {
        expect(formatIssues(issues)).toContain("***");
        expect(JSON.stringify(issues)).not.toContain("hunter2");
    }
});

test("says where the login of a server belongs", () => {
    const [issue] = faultsOf(changed({ "marathon existing urls": ["http://ops:x@10.0.0.1:8080"] }));
    expect(issue?.fix).toContain("`user` and `passwordSecret`");
});

test.each(["web:1@sha256:ab", "ops@gate:22", "https://example.org/@team/x"])("%s has nothing to hide", (text) => {
    expect(hideUrlCredentials(text)).toBe(text);
});
