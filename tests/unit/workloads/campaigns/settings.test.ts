/** The checks of a campaign's settings, and the changes that start a new run. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkRequirements, remainingDays } from "../../../../workloads/campaigns/program/checks";
import { workFaults } from "../../../../workloads/campaigns/program/faults";
import { identifyRun } from "../../../../workloads/campaigns/program/identity";
import { productionSchema, validationSchema } from "../../../../workloads/campaigns/program/settings";

const merge = { command: "hadd {output} {inputs}" };
const production = (more: object = {}) =>
    productionSchema.parse({
        kind: "production",
        jobs: 25,
        eventsPerJob: 100,
        seed: 7000,
        command: "sim {seed} {output}",
        ...more,
    });
const validation = (more: object) =>
    validationSchema.parse({ kind: "validation", stages: [{ name: "sum", kind: "merge", ...merge }], ...more });

test.each([
    { command: "sim2 {seed} {output}" },
    { seed: 1 },
    { eventsPerJob: 5 },
    { outputs: ["xsec"] },
    { files: ["/card"] },
])("%j starts a new run", (more) => {
    expect(identifyRun(production(more), [])).not.toBe(identifyRun(production(), []));
});

test("the order of files and outputs, and other spellings, start no new run", () => {
    const one = production({ files: ["/a", "/b"], outputs: ["x", "y"], upload: "https://h/d" });
    const other = { files: ["/b", "/a"], outputs: ["y", "x"], upload: "https://h/d/", command: `${one.command}\n` };
    expect(identifyRun(production({ ...other, chunk: 5 }), ["2", "1"])).toBe(identifyRun(one, ["1", "2"]));
    expect(identifyRun(production(other), ["1", "2"])).not.toBe(identifyRun(one, ["1", "2"]));
    const withFanIn = (kind: string, fanIn: number) =>
        identifyRun(validation({ inputs: ["/a"], stages: [{ name: "a", kind, fanIn, ...merge }] }), []);
    expect(withFanIn("each", 2)).toBe(withFanIn("each", 3));
    expect(withFanIn("merge", 2)).not.toBe(withFanIn("merge", 3));
});

test.each([
    "example.org",
    "https://*",
    "https://*example.org",
    "https://h:443",
    "https://h/",
    "https://a b",
    "root://h",
])("%s is refused in trustedRedirects", (entry) => {
    expect(() => production({ trustedRedirects: [entry] })).toThrow("must be like https://HOST");
});

test("a run continues with other limits, more jobs or a merge, but not with another program", () => {
    const limits = {
        retries: 9,
        trustedRedirects: ["https://*.example.org"],
        resources: { cores: 4 },
        requires: { freeMiB: 1 },
        timeLimitSec: 5,
        maxFailedPercent: 1,
    };
    expect(identifyRun(production({ jobs: 40, merge, ...limits }), ["a"])).toBe(identifyRun(production(), ["a"]));
    const withCard = production({ files: ["/card"] });
    expect(identifyRun(withCard, ["b"])).not.toBe(identifyRun(withCard, ["a"]));
});

test.each([
    [[], production({ command: "sim ${tune} ${input} {seed} | awk '{print}' >{output}" })],
    [["command", "command"], production({ command: "sim {input} {output}" })],
    [["merge.command"], production({ merge: { command: "hadd {output}" } })],
    [["outputs[0]", "outputs[2]", "outputs[3]"], production({ outputs: ["out", "{output}.a", "out.a", "a_uploaded"] })],
    [
        ["credentials[0].file", "credentials[1].variable"],
        production({ files: ["/a/proxy"], credentials: [{ file: "/a/proxy" }, { file: "/a/other" }] }),
    ],
    [["inputs"], validation({})],
    [["inputs"], validation({ inputs: ["/a"], inputList: "/b" })],
])("the faults are at %j", (paths, work) => {
    expect(workFaults(work).map(({ path }) => path)).toEqual(paths);
});

test.each([
    "root://h/one-slash",
    "root://h//f?authz=x",
    "root://u:p@h//f",
    "http://h/f",
    "https://u:p@h/f",
    "https://h/f?authz=x",
])("%s is refused", (url) => {
    expect(() => validation({ inputs: [url] })).toThrow("root://HOST");
    expect(() => production({ upload: url })).toThrow("https://HOST");
});

// openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=x -days 10, without its key.
const PEM = `-----BEGIN CERTIFICATE-----
MIIBdzCCAR2gAwIBAgIUD0FRTZWTeAbctfjmwo/0jaIzQlwwCgYIKoZIzj0EAwIw
ETEPMA0GA1UEAwwGcmVsdmFsMB4XDTI2MTEyNjEzMTk1NFoXDTM2MTEyMzEzMTk1
NFowETEPMA0GA1UEAwwGcmVsdmFsMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
E9Y6i9NGTXg5Ogsck8cdhu6YoRYpjsVoIfj0hHhQZ9Ihu0gQyzvEKnGKr4a98C1Y
49ST09jlN4iG5Gb4n9d45KNTMFEwHQYDVR0OBBYEFDGlmDX1DjOeDpovZmSA0pQ5
6FUkMB8GA1UdIwQYMBaAFDGlmDX1DjOeDpovZmSA0pQ56FUkMA8GA1UdEwEB/wQF
MAMBAf8wCgYIKoZIzj0EAwIDSAAwRQIgHEOO/IQyDS5HJOA7dQlr2kXY/wD9vhNR
d3xE+vW5usoCIQC13RzEHNh+x6K3PKbzH753lVNpmxUmL1NOWoyfmYXgXQ==
-----END CERTIFICATE-----`;

test("a credential is valid until its first certificate expires", async () => {
    const end = Date.parse("Nov 23 13:19:54 2036 GMT");
    expect(remainingDays(PEM + PEM, end - 3 * 86_400_000)).toBeCloseTo(3);
    const dir = mkdtempSync(join(tmpdir(), "campaign-"));
    const file = join(dir, "proxy");
    writeFileSync(file, PEM);
    const work = production({ requires: { credential: { file, days: 7 } } });
    const check = async (days: number) =>
        (await checkRequirements({ name: "a", work, dir }, false, end - days * 86_400_000)).faults.join();
    expect(await check(8)).toBe("");
    expect(await check(2)).toContain("is valid for only 2.0 days; 7 days are required");
    expect(await check(-1)).toContain("has expired");
    rmSync(dir, { recursive: true });
});
