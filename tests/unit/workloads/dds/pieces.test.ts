/** The protocol, worker packages, submissions, the configuration, and the agents' Mesos tasks. */
import { gunzipSync, gzipSync } from "node:zlib";
import { BadConfiguration } from "../../../../programs/service/settings";
import { parseAgents } from "../../../../workloads/dds/program/joinedAgents";
import { explainError, preparePackage } from "../../../../workloads/dds/program/packageReader";
import { createAllowList, isAllowed } from "../../../../workloads/dds/program/server";
import { readConfig, specOf, submissionsSchema } from "../../../../workloads/dds/program/settings";
import { createRequest, parseSubmission, parseSubmitFile } from "../../../../workloads/dds/program/submissions";
import { describeAgentTask } from "../../../../workloads/dds/program/task";
import {
    crc16,
    decodeCustomCommand,
    decodeHeader,
    encodeCustomCommand,
    encodeMessage,
} from "../../../../workloads/dds/program/wire";
import { addSettings, filesOf, sessionOf, tarEntry } from "../../../../workloads/dds/program/workerPackage";

const ID = "0d9c2f6e-0f5b-4a58-9d75-6f0c0a3b1c2d";
const INFO = "[server]\nhost=head\nuser=alice\nport=20000\n[ui]\nhost=head\nuser=alice\nport=20001\n";

function createPackage(files: Readonly<Record<string, string>>): Buffer {
    const entries = Object.entries(files).map(([name, text]) => tarEntry(name, Buffer.from(text)));
    const tar = Buffer.concat([...entries, Buffer.alloc(1024)]);
    return Buffer.concat([Buffer.from("#!/bin/bash\nexit 0\nPAYLOAD:\n"), gzipSync(tar)]);
}
const PACKAGE = createPackage({ "server_info.cfg": INFO, "dds.sid": `${ID}\n` });
const readFiles = (data: Buffer) => filesOf(gunzipSync(data.subarray(data.indexOf("PAYLOAD:\n") + 9)));
const errorOf = (action: () => unknown): string => {
    try {
        action();
    } catch (error) {
        return (error as Error).message;
    }
    return "";
};

test("the checksum is CRC-16/ARC", () => expect(crc16(Buffer.from("123456789"))).toBe(0xbb3d));

test("an encoded message can be decoded, and a wrong checksum is refused", () => {
    const body = encodeCustomCommand("täxt", "rms");
    const header = encodeMessage({ command: 34, id: 7n, body }).subarray(0, 16);
    expect(decodeHeader(header)).toEqual({ command: 34, id: 7n, length: body.length });
    expect(decodeCustomCommand(body)).toBe("täxt");
    header.writeUInt8(1, 9);
    expect(() => decodeHeader(header)).toThrow("the server is not a DDS commander");
});

test("a package contains its session", () => {
    expect(sessionOf(PACKAGE)).toEqual({ id: ID, host: "head", agentPort: 20000, uiPort: 20001 });
});

test.each<[string, Buffer, RegExp]>([
    ["no script", Buffer.from("x\nPAYLOAD:\n"), /not a worker package/],
    ["no payload", Buffer.from("#!/bin/bash\n"), /not a worker package/],
    ["half of a package", PACKAGE.subarray(0, PACKAGE.length - 40), /archive cannot be read/],
    ["no session", createPackage({ "server_info.cfg": INFO }), /no session id/],
    [
        "no commander",
        createPackage({ "dds.sid": ID, "server_info.cfg": "[ui]\nhost=h\nport=1\n" }),
        /commander's address/,
    ],
])("%s: the error does not contain the session's id", (_, data, message) => {
    const error = errorOf(() => sessionOf(data));
    expect(error).toMatch(message);
    expect(error).not.toContain(ID);
});

test.each<[NodeJS.ErrnoException["code"], string, string]>([
    ["ENOENT", "stat", "/srv/dds/one/DDSWorker.sh does not exist"],
    ["EISDIR", "read", "/srv/dds/one/DDSWorker.sh is a folder: name the worker package in it"],
    [
        "EACCES",
        "stat",
        "the framework's user dds may not enter /srv/dds/one: give this folder and those above it mode 0711",
    ],
    ["EACCES", "open", "the framework's user dds may not read /srv/dds/one/DDSWorker.sh: chown dds and chmod 0600 it"],
    ["EIO", "read", "EIO: i/o error"],
])("a package that cannot be read (%s of %s) is reported with a fix", (code = "", syscall, message) => {
    const error = Object.assign(new Error(`${code}: i/o error`), { code, syscall });
    expect(explainError("/srv/dds/one/DDSWorker.sh", error, "dds")).toBe(message);
});

test("a site's settings are appended to those of the package", () => {
    const original = createPackage({ "server_info.cfg": INFO, "dds.sid": ID, "user_worker_env.sh": "echo first" });
    const files = readFiles(addSettings(original, { commander: "10.0.0.1", environment: { A: "it's" } }));
    const lines = files.get("user_worker_env.sh")?.toString().trim().split("\n") ?? [];
    expect(lines.slice(0, 2)).toEqual(["echo first", `export A='it'\\''s'`]);
    expect(lines[2]).toContain("10.0.0.1");
    expect(files.get("server_info.cfg")?.toString()).toBe(INFO);
    expect(addSettings(original, { environment: {} })).toBe(original);
    // Otherwise a restart of the framework would replace all agents.
    const spec = specOf({ agents: 1, commander: "10.0.0.1" });
    expect(preparePackage(original, spec).generation).toBe(preparePackage(original, spec).generation);
    expect(preparePackage(original, { ...spec, commander: "10.0.0.2" }).generation).not.toBe(
        preparePackage(original, spec).generation,
    );
});

test("the output of dds-info is parsed", () => {
    const line = `Agent 0: id (17), pid (812), group name (mesos), startup time (1.5s), slots total/executing/idle (2/0/2), host (u@h), wrkDir ("/x/dds/t.1.2/")`;
    expect(parseAgents(`3 agents\n${line}\n`)).toEqual([{ slots: 2, idle: 2, workDir: "/x/dds/t.1.2/" }]);
    expect(parseAgents("")).toEqual([]);
});

test("a submit file has seven lines, and all faults are reported", () => {
    const text = "m:5050\n4\nimage\nDDSEnvironment\n2\n2048\nrest:9098\n";
    expect(parseSubmitFile(text)).toMatchObject({
        agents: 4,
        image: "image",
        cpus: "2",
        memMiB: "2048",
        rest: "rest:9098",
    });
    expect(parseSubmitFile("")).toMatchObject({
        agents: 1,
        image: "",
        cpus: "1",
        memMiB: "1024",
        rest: "localhost:80",
    });
    const error = errorOf(() => parseSubmitFile("m\nmany\n\n\nno\n-1\nnowhere\nmore"));
    for (const part of ["5 faults", "line 2", "line 5", "line 6", "line 7", "more than seven"]) {
        expect(error).toContain(part);
    }
});

test("requests of the plug-in of 2016 are accepted, and all faults are reported", () => {
    const rules = { replacements: 5, withinSec: 60, agentsPerHost: 1, commander: "10.0.0.1" };
    const file = { agents: 3, cpus: "0.5", memMiB: "512", image: "", directory: "DDSEnvironment" };
    const { spec, submission, data } = parseSubmission(JSON.stringify(createRequest(file, "u", PACKAGE, 8)), rules);
    expect([submission, data.equals(PACKAGE)]).toEqual(["u", true]);
    expect(spec).toMatchObject({ agents: 3, cpus: 0.5, memMiB: 512, slots: 8, replacements: 5, commander: "10.0.0.1" });
    expect(spec.container).toBeUndefined();
    const error = errorOf(() => parseSubmission(`{"Resources":{"NumAgents":0,"CpusPerTask":"x"}}`, rules));
    for (const part of ["DDSSubmissionId", "Resources.NumAgents", "Resources.CpusPerTask", "WorkerPackageData"]) {
        expect(error).toContain(part);
    }
});

test("submitted images get the site's volumes", () => {
    const rules = submissionsSchema.parse({ volumes: [{ host: "/cvmfs" }] });
    const containerFor = (image: string): unknown => {
        const request = createRequest({ agents: 1, cpus: "1", memMiB: "512", image, directory: "" }, "u", PACKAGE);
        const { spec } = parseSubmission(JSON.stringify(request), rules);
        return describeAgentTask("s.a.1", "s", spec, "dds", { digest: "d", address: "h:1", key: "k" }).container;
    };
    expect(containerFor("slc9")).toMatchObject({
        volumes: [{ host_path: "/cvmfs", container_path: "/cvmfs", mode: "RO" }],
    });
    expect(containerFor("")).toBeUndefined();
});

test("only listed addresses may submit", () => {
    const list = createAllowList(["127.0.0.1", "10.1.0.0/16", "2001:db8::/32"]);
    const results = ["127.0.0.1", "::ffff:10.1.2.3", "10.2.0.1", "2001:db8::1", "::1", "", "x"].map((a) =>
        isAllowed(list, a),
    );
    expect(results).toEqual([true, true, false, true, false, false, false]);
});

const CONFIG = { masters: ["m:5050"], zookeeper: "zk://z/dds", user: "dds" };
test("all faults of a configuration are reported", () => {
    const bad = {
        ...CONFIG,
        user: "",
        sessions: {
            "r-1": { package: "/x", agents: 1 },
            s: {
                package: "x",
                agents: -1,
                joinSec: 1,
                diskMiB: 1,
                commander: "a b",
                environment: { A_TOKEN: "x" },
                slot: 1,
            },
        },
        submissions: { from: ["everybody"] },
    };
    let faults: readonly string[] = [];
    try {
        readConfig(JSON.stringify(bad));
    } catch (error) {
        ({ faults } = error as BadConfiguration);
    }
    expect(faults.map((line) => line.split(":")[0])).toEqual(
        expect.arrayContaining([
            "user",
            "sessions.s.package",
            "sessions.s.agents",
            "sessions.s.diskMiB",
            "sessions.s.commander",
            "sessions.s.joinSec",
            "sessions.s",
            "submissions.from[0]",
        ]),
    );
    const laterFaults = errorOf(() =>
        readConfig(
            JSON.stringify({
                ...CONFIG,
                sessions: { "r-1": { package: "/x", agents: 1, environment: { A_TOKEN: "x" } } },
            }),
        ),
    );
    expect(laterFaults).toMatch(/sessions\.r-1: this form of name[^]*sessions\.r-1\.environment\.A_TOKEN/);
});

test("a task's shell is replaced by the scout, and its key is in no argument", () => {
    const spec = specOf({ agents: 1, slots: 8, container: { image: "i" }, volumes: [{ host: "/cvmfs" }] });
    const task = describeAgentTask("s.a.1", "s", spec, "dds", {
        digest: "d",
        address: "10.0.0.1:9098",
        key: "k3y",
    });
    expect(task.command?.arguments?.slice(3)).toEqual(["dds-agent", "s", "d", "10.0.0.1", "9098", "1", "8"]);
    expect(task.command?.arguments?.[2]).toMatch(/\nexec \.\/DDSWorker\.sh "\$@"$/);
    expect(task.command?.user).toBe("dds");
    // With the type SECRET, it would be an argument of the executor.
    expect(task.command?.environment?.variables).toContainEqual({ name: "DDS_PACKAGE_KEY", value: "k3y" });
    expect(task.command?.arguments?.join()).not.toContain("k3y");
    expect(task.container).toMatchObject({ type: "MESOS", volumes: [{ host_path: "/cvmfs", mode: "RO" }] });
});
