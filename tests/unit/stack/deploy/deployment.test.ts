/** From a command line to what an `up` is to do, and back. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
    createDeployment,
    type UpRequest,
    parseScope,
    parseUp,
    type Selection,
} from "../../../../stack/deploy/deployment";
import { readOfflineHosts } from "../../../../stack/deploy/offlineHosts";
import { readArguments } from "../../../../stack/engine/arguments";
import { captureOutput } from "./engine";

captureOutput();
const parse = (line: string) => parseUp(line.split(" "), readArguments(line.split(" ")));
const PLAIN = {
    isTargeted: false,
    isRefreshed: false,
    isApproved: false,
    isInteractive: true,
    skipsPreview: false,
    printsJson: false,
    hasEventLog: false,
    hasMessage: false,
    isPlain: true,
};

test.each<[string[], Partial<UpRequest>]>([
    [["-s prod", "--stack=prod", "-C . -p=4 --diff", "--suppress-outputs", "--color never"], {}],
    [["--policy-pack p --policy-pack-config c"], {}],
    [["--yes", "-y"], { isApproved: true }],
    [["--skip-preview", "-f"], { isApproved: true, skipsPreview: true }],
    [["--refresh", "-r"], { isRefreshed: true }],
    [["-m text", "--message=text"], { hasMessage: true }],
    [["--non-interactive"], { isInteractive: false }],
    [["--json", "-j"], { printsJson: true, isPlain: false }],
    [["--diff --event-log=file"], { hasEventLog: true, isPlain: false }],
    [["--diff --target urn", "-t urn", "-dt urn", "-x urn", "--exclude=urn"], { isTargeted: true, isPlain: false }],
    [["--exclude urn"], { isTargeted: true, isPlain: false }],
    [["--exclude-protected", "--replace=a-t", "--config=a-s", "--refresher", "-st"], { isPlain: false }],
])("the options %j mean %j", (lines, meaning) => {
    for (const line of lines.map((options) => `up ${options}`))
        expect(parse(line)).toEqual({ ...PLAIN, ...meaning, args: line.split(" ") });
});

test.each<[string, string, Partial<UpRequest>]>([
    ["PULUMI_SKIP_CONFIRMATIONS", "TRUE", { isApproved: true }],
    ["PULUMI_SKIP_CONFIRMATIONS", "1", { isApproved: true }],
    ["PULUMI_SKIP_CONFIRMATIONS", "10", {}],
    ["PULUMI_SKIP_CONFIRMATIONS", "untrue", {}],
    ["PULUMI_OPTION_TARGET", "urn", { isPlain: false }],
])("%s=%s means %j", (name, value, meaning) => {
    process.env[name] = value;
    expect(parse("up")).toMatchObject({ ...PLAIN, ...meaning });
});

test("the command refresh is a refresh", () => {
    expect(parseScope(readArguments(["refresh"]))).toEqual({ isRefreshed: true, isTargeted: false });
});

test.each<[Selection, string[], string]>([
    [{}, [], ""],
    [{ targets: [], excluded: [], isRefreshed: true }, [], " --refresh"],
    [{ isRefreshed: true, excluded: ["a", "b"] }, [], " --refresh --exclude a --exclude b"],
    [{ targets: ["a", "b"] }, [], " --target a --target b"],
    [{}, ["--plan", "p"], " --plan p"],
])("a verb's deployment of %j with %j is what a user gets with the same options", (selection, options, line) => {
    expect(createDeployment(selection, options)).toEqual(parse(`up --yes --skip-preview${line}`));
});

describe("the offline hosts that a refresh leaves alone", () => {
    const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-offline-"));
    const file = join(folder, "Pulumi.s.yaml");
    afterAll(() => rmSync(folder, { recursive: true }));

    function read(hosts: object) {
        writeFileSync(file, JSON.stringify({ config: { "pulumi-mesos:site": { cluster: "c", hosts } } }));
        return readOfflineHosts(file);
    }

    test("are whole ranges, or those listed", () => {
        const hosts = { "a[1-2]": { offline: true }, "b[1-3]": { offline: ["b2"] }, c: { offline: false }, d: {} };
        expect(read(hosts)).toEqual({ cluster: "c", hosts: ["a1", "a2", "b2"] });
    });

    test("fit into a variable", () => {
        expect(read({ "a[1-600]": { offline: true }, "b[1-600]": { offline: true } })?.hosts).toHaveLength(1000);
    });

    test("are those of the state if the stack file has no word on them", () => {
        expect([read({ a: {} }), readOfflineHosts(join(folder, "missing"))]).toEqual([undefined, undefined]);
    });
});
