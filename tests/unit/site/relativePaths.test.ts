/** Every field of the schema that takes a relative path starts it at the project's folder, or is refused. The tests run in another folder. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { openStore } from "../../../clients/backups/store";
import { findProjectFolder, resolveLocalPath } from "../../../clients/localPath";
import { sshArguments } from "../../../clients/ssh/arguments";
import { openSsh } from "../../../clients/ssh/ssh";
import { updateRunContext } from "../../../common/runContext";
import { readPublicKeys } from "../../../components/openstack/firstLogin";
import { formatIssues, planSiteWork } from "../../../site";
import { type JsonSchema, listVariants, siteJsonSchema } from "../../../site/jsonSchema";
import { listServices } from "../../../site/plan/services";
import { locateStack, planStackFile } from "../../../stack/location";
import { hostTest } from "../../support/hostTest";
import { fieldsOf } from "../../support/schemaValues";
import { changed, faultsOf, cloudSections, type Tree } from "./sites";

const project = mkdtempSync(join(tmpdir(), "paths-"));
jest.mock("@pulumi/pulumi", () => ({ getRootDirectory: () => project }));

const FILE = "sub/file.txt";
const MARK = "from-the-project";
const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIE3BimJhEa9qJe3rnyhOuh2mNJPQZ4gwPGDJ8RiBpZq1";
const FILES = {
    "Pulumi.yaml": "name: site",
    "node_modules/pulumi-mesos/Pulumi.yaml": "name: pulumi-mesos",
    [FILE]: `/${MARK}\n`,
    "sub/key.pub": KEY,
    "sub/hosts.yaml": `bm7: {kind: bareMetal, address: ${MARK}}`,
    "sub/inventory": "bm7 ansible_host=10.0.0.7",
    "play/group_vars/all.yml": `ansible_ssh_private_key_file: ../${FILE}`,
    "sub/apps/a.yaml": `{id: /${MARK}, cmd: run, cpus: 1, mem: 64}`,
    "sub/jobs/a.yaml": `{id: ${MARK}, run: {cmd: run, cpus: 1, mem: 64, disk: 0}}`,
    "sub/campaigns/p.yaml": `{kind: production, host: bm1, jobs: 1, eventsPerJob: 1, seed: 1, command: "${MARK} {seed} {output}"}`,
    [`sub/backups/${MARK}/manifest.json`]: "{}",
};

beforeAll(() => {
    for (const [name, text] of Object.entries(FILES)) {
        mkdirSync(dirname(join(project, name)), { recursive: true });
        writeFileSync(join(project, name), text);
    }
});
afterEach(() => {
    jest.restoreAllMocks();
    updateRunContext({ projectFolder: undefined });
});
afterAll(() => rmSync(project, { recursive: true }));

/** The fields that accept such a text, and speak of files in their name or description. */
function listPathFields(schema: JsonSchema, path: readonly string[] = [], inherited = ""): string[] {
    return listVariants(schema).flatMap((variant) => {
        const { type, pattern = "", items, additionalProperties } = variant;
        const description = variant.description ?? schema.description ?? inherited;
        const isFree = type === "string" && !variant.enum && !variant.const && new RegExp(pattern).test(FILE);
        const isPath =
            /(file|path|dir)s?$/i.test(path.join()) ||
            /\b(files?|folders?|paths?|director(y|ies))\b/i.test(description);
        return [
            ...(isFree && isPath ? [path.join(".")] : []),
            ...[items, additionalProperties].flatMap((entry) =>
                typeof entry === "object" ? listPathFields(entry as JsonSchema, path, description) : [],
            ),
            ...Object.entries(fieldsOf(variant)).flatMap(([name, field]) => listPathFields(field, [...path, name])),
        ];
    });
}

/** As `pulumi-mesos -C PROJECT` does. */
function plan(changes: Tree) {
    writeFileSync(
        join(project, "Pulumi.s.yaml"),
        JSON.stringify({ config: { "pulumi-mesos:site": changed(changes) } }),
    );
    const { file, folder } = locateStack({ stack: "s", cwd: project });
    const { stack, result } = planStackFile(file, folder);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    const work = planSiteWork(result.site, result.plan, folder, stack.values);
    if ("issues" in work) throw new Error(formatIssues(work.issues));
    return { ...result, ...work, folder };
}

const HOST = "hosts bm[4-6]";
const onlyBm7 = { "pools work hosts": ["bm7"] };
const workQueue = {
    catalog: { hosts: ["bm1"] },
    members: ["bm1"],
    sizes: [{ name: "small", cores: 1, memMiB: 2000, diskMiB: 5000 }],
};
const validate = (fields: Tree): Tree => ({
    "workloads workQueue": workQueue,
    "frameworks workqueue roles": ["batch"],
    "workloads validations v": {
        host: "bm1",
        stages: [{ name: "s", kind: "each", command: "cp {input} {output}" }],
        ...fields,
    },
});
const download = { source: FILE, sha256: "0".repeat(64) };
const distribution = { kind: "package", ...download };
const scheduler = (name: string, fields: Tree = { package: { name } }): Tree => ({
    [name]: { members: ["bm1"], ...fields },
    [`frameworks ${name} roles`]: ["services"],
});

const READ_BY_PLAN: Record<string, Tree> = {
    "hostFiles.path": { ...onlyBm7, hostFiles: [{ kind: "hosts", path: "sub/hosts.yaml" }] },
    apps: { ...scheduler("marathon"), apps: ["sub/apps"] },
    jobs: { ...scheduler("metronome"), jobs: ["sub/jobs"] },
    "workloads.validations.files": validate({ inputs: ["/a"], files: [FILE] }),
    "workloads.campaigns": { ...validate({ inputs: ["/a"] }), "workloads campaigns": ["sub/campaigns"] },
    "workloads.validations.inputList": validate({ inputList: FILE }),
    "workloads.productions.files": {
        "workloads workQueue": workQueue,
        "frameworks workqueue roles": ["batch"],
        "workloads productions p": {
            host: "bm1",
            jobs: 1,
            eventsPerJob: 1,
            seed: 1,
            command: "sim {seed} {events} {output}",
            files: [FILE],
        },
    },
};
for (const [name, at] of Object.entries({
    hosts: HOST,
    pools: "pools work",
    masters: "masters",
    zookeeper: "zookeeper",
})) {
    READ_BY_PLAN[`${name}.setup.scriptFile`] = { [`${at} setup`]: [{ name: "a", scriptFile: FILE }] };
    READ_BY_PLAN[`${name}.setup.undoFile`] = { [`${at} setup`]: [{ name: "a", script: "true", undoFile: FILE }] };
}

const READ_BY_SSH: Record<string, Tree> = {
    "ssh.privateKeyFile": { "ssh privateKeyFile": FILE },
    "ssh.knownHostsFile": { "ssh knownHostsFile": FILE },
    "hosts.ssh.privateKeyFile": { [`${HOST} ssh privateKeyFile`]: FILE },
    "hosts.ssh.knownHostsFile": { [`${HOST} ssh knownHostsFile`]: FILE },
    "hostFiles.playbookDir": {
        ...onlyBm7,
        hostFiles: [{ kind: "ansible", path: "sub/inventory", playbookDir: "play" }],
    },
};

const UPLOADED: Record<string, Tree> = {
    "distribution.source": { distribution },
    "hosts.distribution.source": { [`${HOST} distribution`]: distribution },
    "pools.distribution.source": { "pools work distribution": distribution },
    "nodejs.source": { ...validate({ inputs: ["/a"] }), nodejs: download },
    "zookeeper.tarball.source": { "zookeeper tarball": download },
    "pages.login.tarball.source": {
        ...scheduler("marathon", {}),
        loadBalancer: { hosts: ["bm1"] },
        pages: {
            domain: "site.test",
            login: { issuer: "https://sso.test", clientId: "a", readers: [], tarball: download },
        },
    },
};
for (const name of ["marathon", "metronome"])
    for (const kind of ["tarball", "packageFile"])
        UPLOADED[`${name}.${kind}.source`] = scheduler(name, { [kind]: download });

/** Names, commands, and paths on hosts or servers. */
const NOT_LOCAL =
    /^backup\.data\.|\.(hostname|host|classPath|update|release|inputsFrom|command|repository|containerPath)$/;

test("every such field has a test", () => {
    const fields = new Set(listPathFields(siteJsonSchema()).filter((name) => !NOT_LOCAL.test(name)));
    const tested = Object.keys({ ...READ_BY_PLAN, ...READ_BY_SSH, ...UPLOADED });
    expect(fields).toEqual(
        new Set([...tested, "openstack.keyPairs.publicKeyFile", "backup.to", "workloads.validations.inputs"]),
    );
});

test.each(Object.entries(READ_BY_PLAN))("%s is read from the project", (_, changes) => {
    expect(JSON.stringify(plan(changes)).includes(MARK)).toBe(true);
});

hostTest("ssh").each(Object.entries(READ_BY_SSH))("ssh finds %s, which stays relative in the state", (_, changes) => {
    const agent = listServices(plan(changes).plan).find(({ service }) => service.kind === "mesosAgent");
    const connection = agent?.connection ?? { address: "" };
    expect(JSON.stringify(connection)).not.toContain(project);
    // -G only prints the settings.
    const settings = execFileSync("ssh", ["-GT", "-F", "/dev/null", ...sshArguments(connection)], { encoding: "utf8" });
    const [, path = ""] = /^(?:identityfile|userknownhostsfile) (.*\.txt)$/m.exec(settings) ?? [];
    expect(readFileSync(path, "utf8")).toContain(MARK);
});

test.each(Object.entries(UPLOADED))("%s is uploaded from the project", async (_, changes) => {
    const sources = listServices(plan(changes).plan).flatMap(({ artifacts, nodejs }) =>
        [...artifacts, nodejs].map((file) => file?.source),
    );
    expect(sources).toContain(FILE);
    writeFileSync(join(project, "ssh"), '#!/bin/sh\nfor last; do :; done; [ "$1" = -G ] || sh -c "$last"', {
        mode: 0o755,
    });
    jest.replaceProperty(process, "env", { ...process.env, PATH: `${project}:/usr/bin:/bin` });
    const options = { step: "upload", stdin: "", upload: FILE, timeoutSec: 60 };
    expect(await openSsh.runCommand("bm1", { address: "127.0.0.1" }, "cat", options)).toContain(MARK);
});

test("the inputs of a validation are on its host, and must be absolute", () => {
    expect(formatIssues(faultsOf(changed(validate({ inputs: [FILE] }))))).toContain("absolute");
});

test("publicKeyFile is read from the project", () => {
    const { openstack } = plan({
        ...cloudSections(),
        "openstack keyPairs": { k: { publicKeyFile: "sub/key.pub" } },
        [`${HOST} kind`]: "openstack",
        [`${HOST} flavor`]: "large",
    }).plan;
    expect(openstack && readPublicKeys(openstack).get("k")).toEqual([KEY]);
});

test("backup.to is a folder of the project", async () => {
    expect(await openStore("sub/backups", plan({}).folder).listFolders()).toEqual([MARK]);
});

test.each([".", "sub", "node_modules/pulumi-mesos/bin", "node_modules/.pnpm/p/node_modules/pulumi-mesos/bin"])(
    "a plugin that plain pulumi starts in %s finds the project",
    (folder) => expect(findProjectFolder(join(project, folder))).toBe(project),
);

test.each(["/a", "~ann/a", "%d/a", "${HOME}/a", "none"])("%s is left to ssh", (path) => {
    expect(resolveLocalPath(path, project)).toBe(path);
});
