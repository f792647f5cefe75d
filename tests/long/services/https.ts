/** Marathon and Metronome over HTTPS, with a given certificate and with those of the site's own authority. */
import { Resolver } from "node:dns/promises";
import { HttpGroup } from "../../../clients/http/group";
import { Authority, type Signed } from "../../fakes/authority";
import { addressOf, on } from "../../e2e/support/hosts";
import { copyDir } from "../../e2e/support/places";
import { must, run } from "../../e2e/support/processes";
import { allSecrets } from "../../e2e/support/secrets";
import { authorities, running, serial, upUnderLoad, urls } from "../../e2e/support/secure";
import { preview, pulumi, up } from "../../e2e/support/stack";
import { eventually } from "../../e2e/support/steps";
import { expectEverydayVerbs } from "../../e2e/support/verbs";
import {
    declareServices,
    FIRST,
    MARATHON_PORT,
    METRONOME_HOST,
    METRONOME_PORT,
    SERVERS,
    write,
} from "../../e2e/support/work";

const authority = new Authority("Given CA");
const hosts = [...new Set([...SERVERS, METRONOME_HOST])];
/** What is to be trusted now. */
let trusted = authority.ca;
const sign = (): Signed => authority.sign(hosts.map((host) => `IP:${addressOf(host)}`));

/** The site with this certificate, and its key among the stack's secrets. */
async function declareSecure({ certificate }: Signed, key: string): Promise<void> {
    declareServices({}, (site) => {
        const tls = { certificate, keySecret: "e2e-tls-key", ca: authority.ca };
        Object.assign(site["marathon"] as object, { tls });
        Object.assign(site["metronome"] as object, { tls });
        site["discovery"] = { hosts: [FIRST] };
    });
    const set = ["config", "set", "--stack", "lab", "--secret", "pulumi-mesos:e2e-tls-key"];
    await must(process.execPath, ["toolchain/pulumi.mjs", ...set], { cwd: copyDir(), input: key });
}

/** The declaration with certificates of the site's own authority; one that a test leaves behind may be taken away again. */
function declareOwn({ days = 30, authority = {} }: { days?: number; authority?: object } = {}): void {
    declareServices({}, (site) => {
        site["discovery"] = { hosts: [FIRST] };
        site["certificates"] = { days, authority: { overlapHours: 0, ...authority } };
    });
}

/** Who led when the servers changed, and in which order they did: in the words of the run itself. */
function rolled(told: string): { order: string[]; leader: string | undefined } {
    // The agents of a pool take turns too.
    const pattern = new RegExp(`(${SERVERS.join("|")}): turn (\\d) of 2(, the leader)?`, "g");
    const turns = new Map(
        Array.from(told.matchAll(pattern), ([, host = "", turn, leads]) => [
            Number(turn),
            { host, leads: leads !== undefined },
        ]),
    );
    const order = [1, 2].map((turn) => turns.get(turn)?.host ?? "");
    return { order, leader: [...turns.values()].find(({ leads }) => leads)?.host };
}

export function testHttps(): void {
    afterAll(() => authority.remove());

    test("they get a given certificate, and every client of ours speaks HTTPS with them", async () => {
        write("apps", "secure", {
            id: "/e2e/secure",
            cmd: "sleep 100000",
            cpus: 0.1,
            mem: 32,
            instances: 2,
        });
        write("jobs", "tock", {
            id: "e2e-tock",
            run: { cmd: "echo tock", cpus: 0.1, mem: 32, disk: 0 },
        });
        const signed = sign();
        await declareSecure(signed, sign().key);
        const { code, text } = await pulumi(["preview", "--non-interactive"]);
        expect([code === 0, text]).toEqual([false, expect.stringContaining("it does not belong to the certificate")]);

        await declareSecure(signed, signed.key);
        await up();
        expect(await running(trusted)).toHaveLength(2);
        await up("--refresh", "--expect-no-changes");
        const metronome = new HttpGroup("Metronome", { urls: urls(METRONOME_PORT, METRONOME_HOST), ca: authority.ca });
        expect(await metronome.requestJson("GET", "/v1/jobs/e2e-tock")).toMatchObject({ status: 200 });
        // Nothing is spoken in plain any more.
        await expect(fetch(`http://${addressOf(FIRST)}:${MARATHON_PORT}/ping`)).rejects.toThrow();
        const resolver = new Resolver({ timeout: 2000, tries: 2 });
        resolver.setServers([addressOf(FIRST)]);
        await eventually("the name server has learnt of the app over HTTPS", async () => {
            const known = await resolver.resolve4("secure-e2e.marathon.mesos").catch(() => []);
            return known.length > 0 ? true : undefined;
        });
    });

    test("the private key and the keystore are their user's alone, and no process list shows a password", async () => {
        const { "marathon-keystore": password = "" } = await allSecrets();
        expect(password).not.toBe("");
        for (const host of SERVERS) {
            expect(await on(host, "ps -eo args")).not.toContain(password);
            const modes = await on(
                host,
                "stat -c '%a %U %n' /etc/marathon/tls-key.pem /run/marathon /run/marathon/keystore.p12",
            );
            expect(modes.trim().split("\n")).toEqual([
                "600 marathon /etc/marathon/tls-key.pem",
                "700 marathon /run/marathon",
                "600 marathon /run/marathon/keystore.p12",
            ]);
        }
    });

    test("from a given certificate to those of the site's own authority: one for each host, its key there alone", async () => {
        const given = await Promise.all(SERVERS.map(serial));
        declareOwn();
        await up();
        trusted = await authorities();
        const now = await Promise.all(SERVERS.map(serial));
        expect(new Set([...given, ...now]).size).toBe(3);
        expect(await running(trusted)).toHaveLength(2);
        await up("--refresh", "--expect-no-changes");
        for (const host of SERVERS) {
            const key = (await on(host, "sed -n 3p /etc/marathon/tls-key.pem")).trim();
            expect(key.length).toBeGreaterThan(20);
            const places = `grep -rlF -e '${key}' /etc /run /usr/local /var/lib /var/log 2>/dev/null; true`;
            expect((await on(host, places)).trim()).toBe("/etc/marathon/tls-key.pem");
            expect(await on(host, "stat -c '%a %U' /etc/marathon/tls-key.pem")).toBe("600 marathon\n");
            expect(await on(host, "journalctl --no-pager -o cat; ps -eo args")).not.toContain(key);
        }
        const { stdout } = await run(process.execPath, ["cli/pulumi-mesos.mjs", "status", "-s", "lab", "--json"], {
            cwd: copyDir(),
        });
        const { expiries, problems } = JSON.parse(stdout) as {
            expiries: { what: string; daysLeft?: number }[];
            problems: string[];
        };
        expect(problems).toEqual([]);
        const ports = [...urls(MARATHON_PORT, ...SERVERS), ...urls(METRONOME_PORT, METRONOME_HOST)];
        expect(expiries.map(({ what, daysLeft }) => [what, daysLeft])).toEqual(
            expect.arrayContaining([
                ...ports.map((url) => [`certificate of ${new URL(url).host}`, 29]),
                ["certificate of Site CA 1", 3649],
            ]),
        );
    });

    test("the everyday verbs trust the site's authority, and log in to Marathon", async () => {
        await expectEverydayVerbs("/e2e/secure", "e2e-tock");
    });

    test("certificates are renewed in turn, the leader last, and under a constant load no request fails", async () => {
        const before = await Promise.all(SERVERS.map(serial));
        // A month is less than a third of a year: they are due.
        declareOwn({ days: 365 });
        const foretold = await preview();
        expect(foretold).toContain("a new key and certificate: 29 days are left of a lifetime of 365 days");
        expect(foretold).toContain("marathon.service, tasks keep running");
        const { told, asked } = await upUnderLoad(trusted);
        const { order, leader } = rolled(told);
        expect([...order].sort()).toEqual([...SERVERS].sort());
        expect(order.at(-1)).toBe(leader);
        expect(told).toContain(`${order[0] ?? ""}: stands by; ${leader ?? ""} leads`);
        expect(asked).toBeGreaterThan(20);
        const now = await Promise.all(SERVERS.map(serial));
        expect(new Set([...before, ...now]).size).toBe(4);
        await up("--refresh", "--expect-no-changes");
    });

    test("another authority follows in three runs: who trusts what was to be trusted before a run is served all through it", async () => {
        const before = await Promise.all(SERVERS.map(serial));
        const authority = { generation: 2 };
        declareOwn({ days: 365, authority });
        expect(await preview()).toContain("creates a new authority (generation 2), trusted beside the old one");
        await upUnderLoad(trusted);
        expect(await Promise.all(SERVERS.map(serial))).toEqual(before);
        const both = await authorities();
        expect(both.match(/BEGIN/g)).toHaveLength(2);
        expect(both.startsWith(trusted.trim())).toBe(true);
        // Whoever asks this test's own questions is told, too.
        const old = trusted;
        trusted = both;

        expect(await preview()).toContain("the new authority signs from now on");
        await upUnderLoad(both);
        const now = await Promise.all(SERVERS.map(serial));
        expect(new Set([...before, ...now]).size).toBe(4);

        await upUnderLoad(both);
        trusted = await authorities();
        expect(trusted.match(/BEGIN/g)).toHaveLength(1);
        await up("--refresh", "--expect-no-changes");
        const names = new HttpGroup(
            "Marathon",
            { urls: urls(MARATHON_PORT, FIRST), ca: old },
            { answerMs: 5000, failoverMs: 0, retryMs: 1 },
        );
        await expect(names.requestJson("GET", "/ping")).rejects.toThrow("its certificate is refused");
        // The name server follows Marathon by the new one.
        const resolver = new Resolver({ timeout: 2000, tries: 2 });
        resolver.setServers([addressOf(FIRST)]);
        await eventually("the name server still knows the app", async () => {
            const known = await resolver.resolve4("secure-e2e.marathon.mesos").catch(() => []);
            return known.length > 0 ? true : undefined;
        });
    });

    test("with `tls: false` they speak HTTP, and the private key is gone from their hosts", async () => {
        declareServices({}, (site) => {
            for (const kind of ["marathon", "metronome"]) Object.assign(site[kind] as object, { tls: false });
        });
        await up();
        const answer = await fetch(`http://${addressOf(FIRST)}:${MARATHON_PORT}/v2/info`);
        expect(answer.status).toBe(401);
        const left = "ls -d /etc/{marathon,metronome}/tls-* /run/*/keystore.p12 2>/dev/null; true";
        for (const host of hosts) expect((await on(host, left)).trim()).toBe("");
    });
}
