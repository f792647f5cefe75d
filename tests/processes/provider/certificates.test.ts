/** The site's certificate authority and its certificates over the years, with a fake clock. Node.js and OpenSSL verify them. */
import { execFileSync } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { HostUnreachableError } from "../../../common/errors";
import { UNKNOWN } from "../../../common/json";
import { certificateType } from "../../../provider/resources/certificate";
import { certificateAuthorityType } from "../../../provider/resources/certificateAuthority";
import type { Context, ResourceType, State } from "../../../provider/resources/resource";
import { type Properties } from "../../../provider/wire";
import { parseCertificates } from "../../../site/checks/certificates";

const DAY = 86_400_000;
const HOUR = DAY / 24;
const dir = mkdtempSync(join(tmpdir(), "certificates-"));
afterAll(() => rmSync(dir, { recursive: true }));

let now = Date.now();
const clock = (): number => now;
const noLookup = (): Promise<string> => Promise.reject(new Error("no host has a DNS name"));

/** Keeps a resource's state from run to run, like the engine. */
class Kept {
    private state: { inputs: Properties; outputs: Properties } | undefined;
    public readonly messages: string[] = [];

    public constructor(
        private readonly type: ResourceType,
        private readonly name: string,
    ) {}

    private get context(): Context {
        return {
            urn: `urn:${this.name}`,
            name: this.name,
            ...(this.state && { outputs: this.state.outputs }),
            log: (_severity, line) => this.messages.push(line),
        };
    }

    public get outputs(): Record<string, string> {
        return (this.state?.outputs ?? {}) as Record<string, string>;
    }

    /** @returns paths of the changes */
    public diff(inputs: Properties): string[] {
        if (this.state === undefined) return ["all"];
        return this.type.diff(this.state.inputs, inputs, this.context).changes.map(({ path }) => path.join("."));
    }

    private run(inputs: Properties, preview: boolean): Promise<State> {
        const { state, type, name } = this;
        return state === undefined
            ? type.create(inputs, preview, this.context)
            : type.update(name, state.inputs, inputs, preview, this.context);
    }

    public async preview(inputs: Properties): Promise<Properties> {
        return (await this.run(inputs, true)).outputs;
    }

    /** @returns whether anything was changed */
    public async up(inputs: Properties): Promise<boolean> {
        expect(await this.type.check(inputs, undefined, this.context)).toEqual([]);
        const outside = await this.type.findOutsideChanges?.(inputs, this.context, inputs);
        if (this.diff(inputs).length === 0 && (outside?.changes.length ?? 0) === 0) return false;
        const { outputs, secretOutputs } = await this.run(inputs, false);
        // Every private key is a secret.
        const keys = JSON.stringify(outputs).match(/BEGIN PRIVATE KEY/g)?.length ?? 0;
        const named = (secretOutputs ?? []).filter(
            (path) => path.reduce<unknown>((at, key) => (at as Properties | undefined)?.[key], outputs) !== undefined,
        );
        expect(named).toHaveLength(keys);
        this.state = { inputs, outputs };
        return true;
    }
}

const authorityInputs = (changes: Properties = {}): Properties => ({
    organisation: "lab",
    days: 3650,
    overlapHours: 24,
    generation: 1,
    ...changes,
});

const serverInputs = ({ outputs }: Kept, changes: Properties = {}): Properties => ({
    authority: { certificate: outputs["certificate"] ?? "", key: outputs["key"] ?? "" },
    organisation: "lab",
    names: ["10.0.0.1", "bm1", "marathon.mesos"],
    days: 90,
    ...changes,
});

const site = async (): Promise<{ authority: Kept; server: Kept }> => {
    const authority = new Kept(certificateAuthorityType(clock), "authority");
    const server = new Kept(certificateType(noLookup, clock), "marathon-bm1");
    await authority.up(authorityInputs());
    await server.up(serverInputs(authority));
    return { authority, server };
};

/** Whether OpenSSL, which is stricter than Node.js, trusts a server's certificate at a time. */
function trusts(trusted: string, shown: string, at = now): boolean {
    const [ca, leaf] = [join(dir, "ca.pem"), join(dir, "leaf.pem")];
    writeFileSync(ca, trusted);
    writeFileSync(leaf, shown);
    const args = ["verify", "-x509_strict", "-purpose", "sslserver", "-attime", String(Math.floor(at / 1000))];
    try {
        execFileSync("openssl", [...args, "-CAfile", ca, "-verify_ip", "10.0.0.1", leaf], { stdio: "pipe" });
        return true;
    } catch {
        return false;
    }
}

beforeEach(() => (now = Date.now()));

test("a server's certificate has its names and key, and only the site's authority is trusted", async () => {
    const { authority, server } = await site();
    const own = new X509Certificate(server.outputs["certificate"] ?? "");
    expect(own.checkPrivateKey(createPrivateKey(server.outputs["key"] ?? ""))).toBe(true);
    expect(own.subjectAltName).toBe("IP Address:10.0.0.1, DNS:bm1, DNS:marathon.mesos");
    expect([own.subject, own.issuer]).toEqual(["O=lab\nCN=marathon-bm1", "O=lab\nCN=Site CA 1"]);
    expect(Math.round((Date.parse(own.validTo) - now) / DAY)).toBe(90);
    // A host's clock may be behind.
    expect(Date.parse(own.validFrom)).toBeLessThan(now - HOUR / 2);
    const trusted = authority.outputs["trusted"] ?? "";
    expect(trusts(trusted, server.outputs["certificate"] ?? "")).toBe(true);
    expect(trusts((await site()).authority.outputs["trusted"] ?? "", server.outputs["certificate"] ?? "")).toBe(false);
});

test("a certificate is renewed when less than a third of its lifetime is left, and the preview says why", async () => {
    const { authority, server } = await site();
    const first = server.outputs["certificate"];
    for (const day of [1, 30, 59]) {
        now = Date.now() + day * DAY;
        expect(await authority.up(authorityInputs())).toBe(false);
        expect(await server.up(serverInputs(authority))).toBe(false);
    }
    now = Date.now() + 61 * DAY;
    expect(server.diff(serverInputs(authority))).toEqual(["notAfter"]);
    expect(await server.preview(serverInputs(authority))).toEqual({
        certificate: UNKNOWN,
        key: UNKNOWN,
        notAfter: UNKNOWN,
    });
    expect(server.messages).toEqual(["a new key and certificate: 28 days are left of a lifetime of 90 days"]);
    expect(server.outputs["certificate"]).toBe(first);
    expect(await server.up(serverInputs(authority))).toBe(true);
    expect(server.outputs["certificate"]).not.toBe(first);
    expect(trusts(authority.outputs["trusted"] ?? "", server.outputs["certificate"] ?? "")).toBe(true);
    expect(await server.up(serverInputs(authority))).toBe(false);
});

test("a new name needs a new certificate, a slightly longer lifetime does not", async () => {
    const { authority, server } = await site();
    expect(server.diff(serverInputs(authority, { days: 100 }))).toEqual([]);
    expect(server.diff(serverInputs(authority, { days: 365 }))).toEqual(["notAfter"]);
    const named = serverInputs(authority, { names: ["10.0.0.1", "bm1", "front"] });
    expect(server.diff(named)).toEqual(["names.2"]);
    await server.preview(named);
    expect(server.messages).toEqual(["a new key and certificate: its names have changed"]);
});

test("an authority is replaced in three runs, and every server is trusted by every client all the time", async () => {
    const { authority, server } = await site();
    const subjects = (): string[] =>
        parseCertificates(authority.outputs["trusted"] ?? "").map(({ subject }) => subject.replace("O=lab\nCN=", ""));
    const trusted: string[] = [authority.outputs["trusted"] ?? ""];
    const shown: string[] = [server.outputs["certificate"] ?? ""];
    let first = "";
    const run = async (): Promise<boolean[]> => {
        await authority.preview(authorityInputs());
        const changed = [await authority.up(authorityInputs()), await server.up(serverInputs(authority))];
        // During a run some hosts have the old certificates, others the new ones.
        trusted.push(authority.outputs["trusted"] ?? "");
        shown.push(server.outputs["certificate"] ?? "");
        for (const one of trusted.slice(-2)) for (const other of shown.slice(-2)) expect(trusts(one, other)).toBe(true);
        return changed;
    };
    now = Date.now() + 2400 * DAY;
    await server.up(serverInputs(authority));
    [trusted[0], shown[0]] = [authority.outputs["trusted"] ?? "", server.outputs["certificate"] ?? ""];
    [first] = shown as [string];
    expect(await run()).toEqual([false, false]);

    now = Date.now() + 2434 * DAY;
    expect(await run()).toEqual([true, false]);
    expect(subjects()).toEqual(["Site CA 1", "Site CA 2"]);
    now += 23 * HOUR;
    expect(await run()).toEqual([false, false]);

    now += 2 * HOUR;
    const foretold = await authority.preview(authorityInputs());
    expect([foretold["certificate"], foretold["trusted"]]).toEqual([UNKNOWN, UNKNOWN]);
    // An unknown value counts as a change in a preview.
    const unknown = { authority: { certificate: UNKNOWN, key: UNKNOWN } };
    expect(server.diff(serverInputs(authority, unknown))).toEqual(["authority.certificate"]);
    await server.preview(serverInputs(authority, unknown));
    expect(server.messages.at(-1)).toContain("another authority signs");
    expect(await run()).toEqual([true, true]);
    expect(subjects()).toEqual(["Site CA 2", "Site CA 1"]);

    now += 25 * HOUR;
    expect(await run()).toEqual([true, false]);
    expect(subjects()).toEqual(["Site CA 2"]);
    expect(trusts(authority.outputs["trusted"] ?? "", first)).toBe(false);
    expect(await run()).toEqual([false, false]);
    expect(Object.keys(authority.outputs).sort()).toEqual(Object.keys((await site()).authority.outputs).sort());
    const messages = authority.messages.filter((line) => line !== "unchanged");
    expect([...new Set(messages)]).toEqual([
        expect.stringMatching(
            /^creates a new authority \(121\d of its 3650 days are left\), trusted beside the old one/,
        ),
        expect.stringMatching(/^the new authority signs from now on/),
        "the old authority is no longer trusted",
    ]);
});

test("a new generation creates a new authority, and no certificate outlives its authority", async () => {
    const { authority } = await site();
    expect(await authority.up(authorityInputs({ generation: 2, overlapHours: 0 }))).toBe(true);
    expect(parseCertificates(authority.outputs["trusted"] ?? "")).toHaveLength(2);
    const short = new Kept(certificateAuthorityType(clock), "short");
    await short.up(authorityInputs({ days: 10 }));
    const server = new Kept(certificateType(noLookup, clock), "s");
    await server.up(serverInputs(short));
    expect(server.outputs["notAfter"]).toBe(short.outputs["notAfter"]);
    expect(await server.up(serverInputs(short))).toBe(false);
});

test("one run replaces an expired authority and its certificates", async () => {
    const { authority, server } = await site();
    now += 3651 * DAY;
    expect([await authority.up(authorityInputs()), await server.up(serverInputs(authority))]).toEqual([true, true]);
    expect(parseCertificates(authority.outputs["trusted"] ?? "")).toHaveLength(1);
    expect(trusts(authority.outputs["trusted"] ?? "", server.outputs["certificate"] ?? "")).toBe(true);
    expect([await authority.up(authorityInputs()), await server.up(serverInputs(authority))]).toEqual([false, false]);
});

test("all invalid inputs are reported together", async () => {
    const context: Context = { urn: "", name: "", log: () => undefined };
    expect(await certificateType(noLookup).check({ names: [], days: 0.5 }, undefined, context)).toHaveLength(2);
    expect(
        await certificateAuthorityType().check({ days: 0, overlapHours: -1, generation: 1 }, undefined, context),
    ).toHaveLength(2);
});

describe("a host with a DNS name", () => {
    let address: string | undefined;
    const findAddress = (): Promise<string> =>
        address === undefined
            ? Promise.reject(new HostUnreachableError("bm1", "own address", "no route"))
            : Promise.resolve(address);
    const named = (authority: Kept, more: Properties = {}): Properties =>
        serverInputs(authority, {
            names: ["bm1.example.org"],
            namedHost: { host: "bm1", connection: { address: "bm1.example.org" }, ...more },
        });
    const namesOf = ({ outputs }: Kept) => new X509Certificate(outputs["certificate"] ?? "").subjectAltName;

    test("gets its IP address too, and another certificate only when that changes", async () => {
        const { authority } = await site();
        const server = new Kept(certificateType(findAddress, clock), "mesos-bm1");
        address = "10.0.0.1";
        await server.up(named(authority));
        expect(trusts(authority.outputs["trusted"] ?? "", server.outputs["certificate"] ?? "")).toBe(true);
        expect(await server.up(named(authority))).toBe(false);
        address = "10.0.0.9";
        expect(await server.up(named(authority))).toBe(true);
        expect(namesOf(server)).toBe("DNS:bm1.example.org, IP Address:10.0.0.9");
        expect(server.messages).toEqual(["a new key and certificate: its host has another IP address"]);

        address = undefined;
        expect(await server.up(named(authority))).toBe(false);
        now += 80 * DAY;
        expect(await server.up(named(authority))).toBe(true);
        expect(namesOf(server)).toBe("DNS:bm1.example.org, IP Address:10.0.0.9");
    });

    test("must answer for its first certificate, unless it is offline; it then gets the address when it is back", async () => {
        const { authority } = await site();
        const server = new Kept(certificateType(findAddress, clock), "mesos-bm1");
        address = undefined;
        await expect(server.up(named(authority))).rejects.toThrow("no route");
        await server.up(named(authority, { offline: true }));
        expect(namesOf(server)).toBe("DNS:bm1.example.org");
        address = "10.0.0.1";
        await server.up(named(authority));
        expect(namesOf(server)).toBe("DNS:bm1.example.org, IP Address:10.0.0.1");
    });
});
