/** Copies from hosts, secrets in their files, and stores of backups. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openStore } from "../../../../clients/backups/store";
import { readFacts } from "../../../../operations/rescue/archive";
import {
    collectCertificates,
    extractSecrets,
    type FoundSecret,
    selectSecrets,
} from "../../../../operations/rescue/hostSecrets";
import { backupName, findLatest } from "../../../../operations/rescue/manifest";
import { Progress } from "../../../../operations/rescue/progress";
import { findMembers } from "../../../../operations/rescue/site";
import { fillSecrets, planSite, type SitePlan } from "../../../../site";
import { Authority } from "../../../fakes/authority";

const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-rescue-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test("the facts of a part are read from the start of its archive; other files are refused", () => {
    const facts = { part: "zookeeper", cluster: "alpha", time: 7, zxid: "0x2", nodes: 9, top: ["mesos"] };
    writeFileSync(join(dir, "part.json"), JSON.stringify(facts));
    writeFileSync(join(dir, "zeros"), Buffer.alloc(8 << 20));
    const tar = (...names: string[]): Buffer => execFileSync("tar", ["-C", dir, "-czf", "-", ...names]);
    expect(readFacts(tar("part.json", "zeros"), "zookeeper")).toEqual(facts);
    expect(() => readFacts(tar("part.json"), "registry")).toThrow(/does not describe a registry part/);
    expect(() => readFacts(tar("zeros", "part.json"), "zookeeper")).toThrow(/damaged/);
    expect(() => readFacts(Buffer.from("no archive"), "zookeeper")).toThrow(/damaged/);
});

describe("secrets in the files of hosts", () => {
    const extract = (planned: string, actual: string): Record<string, string> =>
        Object.fromEntries(extractSecrets(planned, actual));

    test("one that is the whole file", () => {
        expect(extract("@@secret:one@@", "s3cret\n")).toEqual({ one: "s3cret" });
    });

    test("several in one file to which others have been added", () => {
        const planned = '{"p": "a", "secret": "@@secret:a:json@@"}, {"p": "b", "secret": "@@secret:b:json@@"}';
        const actual = '{"p": "x", "secret": "zzz"}, {"p": "a", "secret": "AAA"}, {"p": "b", "secret": "BBB"}';
        expect(extract(planned, actual)).toEqual({ a: "AAA", b: "BBB" });
    });

    test("none in a missing or different file", () => {
        expect(extract("zk://mesos:@@secret:d@@@h:1/mesos", "")).toEqual({});
        expect(extract("zk://mesos:@@secret:d@@@h:1/mesos", "zk://other:1/mesos")).toEqual({});
    });
});

describe("secrets after an interrupted rotation", () => {
    /** `value@host/service …`, in the order of the plan. */
    const parse = (text: string): FoundSecret[] =>
        text.split(" ").map((item) => {
            const [, value = "", host = "", service = ""] = /^(\w+)@(\w+)\/(\w+)$/.exec(item) ?? [];
            return { value, host, service };
        });
    const found = new Map([
        ["same", parse("s@m1/master s@m2/master")],
        ["digest", parse("new@m1/master new@m2/master old@m3/master")],
        ["key", parse("old@w1/agent new@w2/agent")],
        // The rotation was interrupted on this host: only one of its files has the new value.
        ["both", parse("new@m1/master old@m1/master old@m3/master")],
        // The masters have the new value, a scheduler on the same host does not.
        ["login", parse("new@m1/master new@m3/master old@m1/marathon")],
    ]);
    const names = [...found.keys(), "none"];

    test("without a preferred host, conflicts are reported with the hosts that have the same value", () => {
        const { values, missing, conflicts } = selectSecrets(names, found, []);
        expect([...values]).toEqual([["same", "s"]]);
        expect(missing).toEqual(["none"]);
        expect(conflicts).toEqual([
            "digest: m1 master, m2 master | m3 master",
            "key: w1 agent | w2 agent",
            "both: m1 master | m1 master, m3 master",
            "login: m1 master, m3 master | m1 marathon",
        ]);
    });

    test("the first preferred host that has a single value decides, and the other hosts are outdated", () => {
        const { values, conflicts, outdatedHosts } = selectSecrets(names, found, ["m1", "m3", "w2"]);
        expect(Object.fromEntries(values)).toEqual({
            same: "s",
            digest: "new",
            key: "new",
            both: "old",
            login: "new",
        });
        expect(conflicts).toEqual([]);
        expect(outdatedHosts).toEqual(["m1", "m3", "w1"]);
    });
});

const config = {
    cluster: "alpha",
    distribution: { kind: "apt" },
    hosts: { "m[1-3]": { kind: "bareMetal", address: "10.0.0.[1-3]" }, w1: { kind: "bareMetal", address: "10.0.1.1" } },
    zookeeper: { members: { m1: 1, m2: 2, m3: 3 }, dataDir: "/srv/zk" },
    masters: { members: ["m[1-3]"] },
    pools: { work: { hosts: ["w1"], resources: { cpus: 4, memMiB: 4096, diskMiB: 10000 } } },
    frameworks: { marathon: { roles: ["services"] } },
    marathon: { members: ["m[1-2]"], zkPath: "/apps/marathon" },
    backup: { recipients: [`age1${"q".repeat(58)}`] },
};

test("every secret of a site can be read from the files of the plan", () => {
    const planned = planSite(config);
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const { plan } = planned;
    const files = [
        ...plan.zookeeper.members,
        ...plan.masters.members,
        ...plan.schedulers.flatMap(({ members }) => members),
        ...plan.pools.flatMap(({ agents }) => agents),
    ].flatMap((spec) => Object.values(spec.files));
    const names = [
        ...plan.secrets.map(({ name }) => name),
        ...files.flatMap((file) => [...file.secrets, ...(file.values ?? [])]),
    ];
    const pem = (label: string, text: string): string => `-----BEGIN ${label}-----\n${text}\n-----END ${label}-----\n`;
    const valueOf = (name: string, text: string): string => {
        if (name.startsWith("key-")) return pem("PRIVATE KEY", text);
        return /^(certificate-|authorities)/.test(name) ? pem("CERTIFICATE", text) : text;
    };
    const values = Object.fromEntries(names.map((name, index) => [name, valueOf(name, `Value${index}x`)]));
    const extracted: Record<string, string> = {};
    for (const { content } of files)
        Object.assign(extracted, Object.fromEntries(extractSecrets(content, fillSecrets(content, values))));
    const trim = (texts: Record<string, string>) =>
        Object.entries(texts)
            .map(([name, text]) => [name, text.trim()])
            .sort();
    expect(trim(extracted)).toEqual(trim(values));
});

test("the data of each part is where the stack file puts it", () => {
    const planned = planSite(config);
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const { zookeeper, registry } = findMembers(planned.site, planned.plan);
    expect(zookeeper.map(({ host }) => host)).toEqual(["m1", "m2", "m3"]);
    expect(zookeeper[0]?.settings).toMatchObject({ cluster: "alpha", dataDir: "/srv/zk", paths: ["/apps/marathon"] });
    expect(registry[1]?.settings).toMatchObject({ address: "10.0.0.2", workDir: "/var/lib/mesos/master" });
    expect(JSON.stringify([zookeeper, registry])).not.toContain("@@secret");
});

test("a secret that is the whole file may have several lines", () => {
    const key = "-----BEGIN KEY-----\nab/+\n-----END KEY-----";
    expect([...extractSecrets("@@secret:backup-key@@\n", `${key}\n`)]).toEqual([["backup-key", key]]);
    expect([...extractSecrets("@@secret:backup-key@@\n", "\n")]).toEqual([]);
});

test("a key and its certificate in one file; none if one of them is missing", () => {
    const block = (what: string): string => `-----BEGIN ${what}-----\nab/+\n-----END ${what}-----`;
    const planned = "@@secret:key-zookeeper-m1@@@@value:certificate-zookeeper-m1@@";
    const [key, certificate] = [block("PRIVATE KEY"), block("CERTIFICATE")];
    expect([...extractSecrets(planned, `${key}\n${certificate}\n`)]).toEqual([
        ["key-zookeeper-m1", key],
        ["certificate-zookeeper-m1", certificate],
    ]);
    expect([...extractSecrets(planned, `${certificate}\n`)]).toEqual([]);
});

test.each(["age1short", "AGE-SECRET-KEY-1QQ", "ssh-dss AAAA"])("%s is not a valid recipient", (recipient) => {
    const planned = planSite({ ...config, backup: { recipients: [recipient] } });
    expect("issues" in planned && planned.issues.map(({ path }) => path)).toEqual(["backup.recipients[0]"]);
});

/** By default, runs the commands for other machines on this one. */
function withFakeSsh<T>(work: () => Promise<T>, script = 'for last; do :; done\nexec sh -c "$last"'): Promise<T> {
    const bin = join(dir, "bin");
    mkdirSync(bin, { recursive: true });
    writeFileSync(join(bin, "ssh"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const before = process.env["PATH"];
    process.env["PATH"] = `${bin}:${before ?? ""}`;
    return work().finally(() => (process.env["PATH"] = before));
}

test.each([
    ["a folder", "kept"],
    ["a folder by ssh", `ssh://backup@host.example${dir}/kept-there`],
])("in %s, a backup appears complete and readable only by its owner, even after an interrupted one", (_, to) =>
    withFakeSsh(async () => {
        const store = openStore(to, dir);
        const place = join(dir, to === "kept" ? "kept" : "kept-there");
        const folder = backupName("alpha", new Date(0));
        expect(await store.listFolders()).toEqual([]);
        mkdirSync(join(place, `.${folder}.new`), { recursive: true });
        writeFileSync(join(place, `.${folder}.new`, "registry.age"), "half");
        const content = Buffer.from([0, 255, 10, 13, 128]);
        await store.publishFolder(folder, { "manifest.json": content });
        expect(findLatest(await store.listFolders(), "alpha", "registry")).toBe(folder);
        expect(await store.readFile(folder, "manifest.json")).toEqual(content);
        expect(statSync(join(place, folder)).mode & 0o777).toBe(0o700);
        expect(statSync(join(place, folder, "manifest.json")).mode & 0o777).toBe(0o600);
        await expect(store.readFile(folder, "registry.age")).rejects.toThrow(/registry\.age/);
        await store.removeFolder(folder);
        expect(readdirSync(place)).toEqual([]);
    }),
);

test("a command on another machine that fails without a message is reported with its exit status", () =>
    withFakeSsh(async () => {
        const store = openStore("ssh://host.example/backups", dir);
        await expect(store.listFolders()).rejects.toThrow(/^ssh:..host.example.backups: .*exit status 3$/);
    }, "exit 3"));

test("the time of each step is in the final table", async () => {
    const lines: string[] = [];
    const progress = new Progress((line) => lines.push(line));
    await progress.runStep(
        "one",
        () => Promise.resolve(3),
        (value) => `${value} things`,
    );
    expect(lines[0]).toMatch(/one: 3 things, 0\.0 s$/);
    expect(progress.formatTimes()).toMatch(/^one +0\.0 s\ntotal +0\.0 s$/);
});

test("certificates are collected with their keys, and each trusted authority once", () => {
    const [site, next] = [new Authority("Site CA 1"), new Authority("Site CA 2")];
    const [one, two, three] = [site.sign(["IP:10.0.0.1"]), next.sign(["IP:10.0.0.1"]), site.sign(["IP:10.0.0.2"])];
    [site, next].forEach((authority) => authority.remove());
    const servers = ["mesos-a", "mesos-b", "mesos-c"].map((name) => ({ name, names: [], days: 1 }));
    const plan = { certificates: { authority: {}, servers } } as unknown as SitePlan;
    // An interrupted run has left two certificates of mesos-a, but only one key.
    const values = {
        "certificate-mesos-a": [two.certificate, one.certificate].map((pem) => pem.trimEnd()),
        "key-mesos-a": [one.key.trimEnd()],
        "certificate-mesos-b": [three.certificate],
        "key-mesos-b": [one.key],
        authorities: [site.ca, `${site.ca}${next.ca}`],
    };
    const found = new Map(
        Object.entries(values).map(([name, texts]) => [
            name,
            texts.map((value) => ({ value, host: "m1", service: "mesos-master" })),
        ]),
    );
    expect(collectCertificates(plan, found)).toEqual({
        servers: { "mesos-a": { certificate: one.certificate, key: one.key } },
        authorities: `${site.ca}${next.ca}`,
    });
    expect(collectCertificates({ ...plan, certificates: undefined }, new Map())).toEqual({
        servers: {},
        authorities: "",
    });
    expect(extractSecrets("@@value:certificate-mesos-a@@", one.certificate)).toEqual(
        new Map([["certificate-mesos-a", one.certificate.trimEnd()]]),
    );
});
