/** An administrator leaves, and their colleague follows docs/runbooks/leaver.md. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { cpSync, readdirSync } from "node:fs";
import { request } from "node:https";
import { dirname, join } from "node:path";
import { ZooKeeperSession } from "../../../clients/zookeeper/session";
import { makeCertificate } from "../../../clients/x509/issue";
import type { SiteStatus } from "../../../operations/observe/status/model";
import { BALANCER_NAME } from "../../../programs/pages/settings";
import { addressOf } from "../../e2e/support/hosts";
import { readHeldSecrets } from "../../e2e/support/model/heldSecrets";
import type { Model } from "../../e2e/support/model/model";
import {
    BALANCER,
    fetchText,
    hostOf,
    mesos,
    passphrase,
    readField,
    readOutputs,
    setField,
    tryMesos,
} from "../../e2e/support/model/modelStack";
import { MODEL_HOSTS } from "../../e2e/support/model/overlay";
import { createKeys, onHost, read, scratch } from "../../e2e/support/model/surroundings";
import { must, run } from "../../e2e/support/processes";
import { tell } from "../../e2e/support/steps";
import { PRODUCTION } from "./people";
import { ZOOKEEPER_PORT } from "./wire";

const MASTER = addressOf(MODEL_HOSTS.alimesos);

const up = (): Promise<string> => mesos("up --yes --skip-preview --suppress-outputs");
const readProblems = async (): Promise<readonly string[]> =>
    (JSON.parse((await tryMesos("status --json")).stdout) as SiteStatus).problems;

/** The leaver is an administrator from the first deployment on. */
export async function declareLeaver(): Promise<void> {
    await must("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", scratch("leaver")]);
    const ownKey = await must("ssh-keygen", ["-y", "-f", String(readField("ssh.privateKeyFile"))]);
    setField("ssh.authorizedKeys", { admin: ownKey.trim(), leaver: read(scratch("leaver.pub")).trim() });
}

export function testLeaver(model: Model): void {
    const held = { secrets: {} as Record<string, string>, authority: "", files: [] as string[] };
    const listBackupFiles = (): string[] => readdirSync(model.s3.folder, { recursive: true, encoding: "utf8" });
    const logIn = (host: string): Promise<{ code: number }> => {
        const options = [
            "IdentitiesOnly=yes",
            "BatchMode=yes",
            "StrictHostKeyChecking=no",
            "UserKnownHostsFile=/dev/null",
        ];
        const args = ["-F", "/dev/null", "-i", scratch("leaver"), ...options.flatMap((option) => ["-o", option])];
        return run("ssh", [...args, `root@${addressOf(host)}`, "true"]);
    };

    /** @returns what the leaver's secrets open */
    async function tryDoors(): Promise<string[]> {
        const { secrets } = held;
        const { authorities: ca, workloads } = await readOutputs();
        const opens = (url: string, login: string, more: object = {}): Promise<boolean> =>
            fetchText(url, { ca, ...more, headers: { Authorization: `Basic ${btoa(login)}` } }).then(
                () => true,
                (error: unknown) => {
                    expect(String(error)).toMatch(/HTTP 4/);
                    return !/HTTP 40[13]/.test(String(error));
                },
            );
        const store = `https://${addressOf(hostOf("builds.store"))}:8731`;
        const campaign = `https://${addressOf(hostOf("productions.minimum-bias"))}:${await readPort()}`;
        const notebook = new URL(workloads.notebooks?.["jets"]?.url ?? "").host;
        const doors: Record<string, () => Promise<boolean>> = {
            ssh: async () => (await Promise.all(Object.values(MODEL_HOSTS).map(logIn))).some(({ code }) => code === 0),
            masters: () => opens(`https://${MASTER}:5050/flags`, `operator:${secrets["principal-operator"]}`),
            marathon: () =>
                opens(`https://${MASTER}:8080/v2/apps`, `${workloads.marathon.username}:${secrets["marathon-http"]}`),
            campaign: () => opens(`${campaign}/tasks.json`, `:${secrets[`campaign-${PRODUCTION}-token`]}`),
            store: () =>
                opens(`${store}/releases/none/retry`, `:${secrets["builds-release-token"]}`, { method: "POST" }),
            notebook: () =>
                fetchText(`https://${BALANCER}/api/kernels`, {
                    ca,
                    headers: { Host: notebook, Authorization: `token ${secrets["analysis-jets-token"]}` },
                }).then(
                    () => true,
                    (error: unknown) => !String(error).includes("HTTP 403"),
                ),
            zookeeper: () => writesToMastersNodes(secrets["zookeeper-digest"] ?? ""),
            authority: () => passesAsBalancer(`${campaign}/tasks.json`, ca),
        };
        const open: string[] = [];
        for (const [name, tryDoor] of Object.entries(doors)) if (await tryDoor()) open.push(name);
        return open;
    }

    const readPort = async (): Promise<string> =>
        (
            await onHost(
                hostOf("productions.minimum-bias"),
                `grep -Po '"statusPort": \\K\\d+' /etc/mesos-campaign/${PRODUCTION}.json`,
            )
        ).trim();

    async function writesToMastersNodes(password: string): Promise<boolean> {
        const digest = { user: "mesos", password };
        const session = await ZooKeeperSession.open({ servers: [`${MASTER}:${ZOOKEEPER_PORT}`], digest });
        return session
            .createNode("/mesos/leaver")
            .then(() => session.removeNode("/mesos/leaver"))
            .then(
                () => true,
                () => false,
            )
            .finally(() => session.close());
    }

    async function passesAsBalancer(url: string, ca: string): Promise<boolean> {
        const authority = { certificate: held.authority, key: held.secrets["authority"] ?? "" };
        expect(new X509Certificate(authority.certificate).checkPrivateKey(createPrivateKey(authority.key))).toBe(true);
        const subject = { organisation: "alice", name: "leaver", names: [BALANCER_NAME], days: 1 };
        const { key, certificate: cert } = await makeCertificate(subject, authority, Date.now());
        const group = `Basic ${Buffer.from("alice-production:none").toString("base64")}`;
        const headers = { "X-Forwarded-Email": "ada@example.org", "X-Forwarded-Groups": group };
        return new Promise((resolve, reject) => {
            request(url, { ca, key, cert, headers, agent: false }, (answer) =>
                resolve(answer.resume().statusCode === 200),
            )
                .on("error", reject)
                .end();
        });
    }

    test("before that, their secrets open every door", async () => {
        Object.assign(held, { secrets: await readHeldSecrets(model.secrets), files: listBackupFiles() });
        held.authority = (await readOutputs()).authorities;
        cpSync(scratch("backup.key"), scratch("leaver-backup.key"));
        expect(await tryDoors()).toEqual([
            "ssh",
            "masters",
            "marathon",
            "campaign",
            "store",
            "notebook",
            "zookeeper",
            "authority",
        ]);
    });

    test("their key, the passphrase and the authority are replaced, and an issuer that is down stops none of it", async () => {
        await model.issuer.stop();
        const { admin, leaver } = readField("ssh.authorizedKeys") as Record<string, string>;
        setField("ssh.authorizedKeys", { admin });
        setField("ssh.revokedKeys", { leaver });
        await up();

        await mesos("stack change-secrets-provider passphrase", "the next one\n");
        expect((await tryMesos("config get forge-token")).code).not.toBe(0);
        passphrase.current = "the next one";
        setField("backup.recipients", [await createKeys()]);

        setField("certificates", { authority: { generation: 2, overlapHours: 0 } });
        for (let step = 1; step <= 3; step++) await up();
    });

    test("the secrets are replaced, with those that the report names as still valid", async () => {
        model.forge.token = "the-second-token-of-the-forge";
        model.clientSecret = "the-second-secret-of-the-client";
        model.s3 = await model.s3.replaceKey("the-second-secret-of-the-bucket");
        setField("backup.s3.endpoint", model.s3.endpoint);
        for (const [name, value] of Object.entries(model.secrets)) await mesos(`config set --secret ${name}`, value);
        setField("secrets", { generation: 2 });
        const [, list = ""] =
            /these stay valid: (.*), the authority's key/.exec((await tryMesos("report")).stdout) ?? [];
        tell(`still valid: ${list}`);
        await up();
        expect(await readProblems()).toContainEqual(expect.stringMatching(/^logins are failing on .* does not answer/));

        await model.issuer.start(model.clientSecret);
        const singles = list.split(", ").filter((name) => !name.startsWith("backup-data-"));
        setField("secrets.generations", Object.fromEntries(singles.map((name) => [name, 2])));
        const workloads = ["builds", "analysis", "validations", "productions"];
        setField("backup.data", Object.fromEntries(workloads.map((workload) => [`${workload}-2`, { workload }])));
        await up();
        await mesos("up --yes --refresh --expect-no-changes --suppress-outputs");
        await mesos("backup");
    });

    test("nothing that they held opens the site or a new backup, and people log in again", async () => {
        expect(await tryDoors()).toEqual([]);
        const current = Object.values(await readHeldSecrets(model.secrets));
        expect(Object.keys(held.secrets).filter((name) => current.includes(held.secrets[name] ?? ""))).toEqual([]);

        const added = listBackupFiles().filter((file) => !held.files.includes(file));
        const encrypted = added.filter((file) => file.endsWith(".age")).map((file) => join(model.s3.folder, file));
        const opensWith = async (key: string, file: string) =>
            (await run("age", ["-d", "-i", scratch(key), "-o", "/dev/null", file])).code === 0;
        expect(encrypted).not.toEqual([]);
        for (const file of encrypted)
            expect([await opensWith("backup.key", file), await opensWith("leaver-backup.key", file)]).toEqual([
                true,
                false,
            ]);
        const repositories = new Set(
            added.filter((file) => /\/snapshots\/\w+$/.test(file)).map((file) => dirname(dirname(file))),
        );
        expect(repositories.size).toBeGreaterThanOrEqual(4);
        for (const repository of repositories)
            for (const [, password] of Object.entries(held.secrets).filter(([name]) =>
                name.startsWith("backup-data-"),
            )) {
                const env = { ...process.env, RESTIC_PASSWORD: password };
                const args = ["-r", join(model.s3.folder, repository), "--no-lock", "--no-cache", "snapshots"];
                expect((await run("restic", args, { env })).text).toContain("wrong password");
            }

        await model.as("rita", async (rita) => {
            await rita.open(PRODUCTION);
            await rita.sees("Latest actions");
        });
        expect(
            (await readProblems()).filter((problem) => /logins are failing|log in|down|pending|key/.test(problem)),
        ).toEqual([]);
    });
}
