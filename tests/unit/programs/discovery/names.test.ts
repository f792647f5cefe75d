import { createSocket } from "node:dgram";
import { connect } from "node:net";
import { decode, type DecodedPacket, encode, streamDecode, streamEncode } from "dns-packet";
import { appLabel } from "../../../../definitions/marathon/dnsLabels";
import { buildNames, type Names } from "../../../../programs/discovery/names";
import { type NameServer, startNameServer } from "../../../../programs/discovery/nameServer";
import { Resolver } from "../../../../programs/discovery/resolver";
import { parseServices, type Service } from "../../../../programs/discovery/services";

const settings = { domain: "mesos", framework: "marathon", ttlSec: 5 };

const service = (app: string, ...addresses: string[]): Service => ({
    app,
    labels: {},
    servicePorts: [10000],
    checks: [undefined],
    tasks: addresses.map((address, index) => ({ id: `${app}.${index}`, address, ports: [31000 + index] })),
});

test.each([
    ["/web", "web"],
    ["/shop/web", "web-shop"],
    ["/a/b/c.d", "c-d-b-a"],
])("the label of app %s is %s", (app, label) => expect(appLabel(app)).toBe(label));

test("labels that are too long for DNS are shortened, and stay unique", () => {
    const [a, b] = [appLabel(`/${"x".repeat(80)}/a`), appLabel(`/${"x".repeat(80)}y/a`)];
    expect([a.length, b.length]).toEqual([63, 63]);
    expect(a).not.toBe(b);
});

test("names of agents are resolved, and cached for a minute; tasks on unknown agents are left out", async () => {
    let now = 0;
    const asked: string[] = [];
    const resolver = new Resolver(
        (name) => {
            asked.push(name);
            return name === "agent1" ? Promise.resolve("10.0.0.4") : Promise.reject(new Error("ENOTFOUND"));
        },
        () => now,
    );
    const found = await resolver.resolveServices([service("/web", "agent1", "10.0.0.9", "agent2")]);
    expect(found[0]?.tasks.map(({ address }) => address)).toEqual(["10.0.0.4", "10.0.0.9"]);
    now = 59_000;
    await resolver.resolveAddress("agent1");
    expect(asked).toEqual(["agent1", "agent2"]);
    now = 61_000;
    await resolver.resolveAddress("agent1");
    expect(asked).toEqual(["agent1", "agent2", "agent1"]);
});

const namedPorts = [{ name: "port1" }, { name: "http" }];
test.each([{ portDefinitions: namedPorts }, { container: { portMappings: namedPorts } }])(
    "ports have records by name: %j",
    (ports) => {
        const tasks = [{ id: "t", state: "TASK_RUNNING", host: "10.0.0.4", ports: [31000, 31001] }];
        const { services } = buildNames(
            parseServices({ apps: [{ id: "/shop/web", tasks, ...ports }] }),
            undefined,
            settings,
        );
        for (const name of ["_http._web-shop", "_http._web.shop", "_port1._web-shop"])
            expect(services.get(`${name}._tcp.marathon.mesos`)).toMatchObject([{ port: 31001 }]);
    },
);

describe("the name server", () => {
    let names: Names = buildNames(
        [
            service("/shop/web", "10.0.0.4", "10.0.0.5"),
            service("/many", ...Array.from({ length: 60 }, (_, i) => `10.0.1.${i}`)),
        ],
        "10.0.0.1:5050",
        settings,
    );
    let server: NameServer;
    beforeAll(async () => (server = await startNameServer({ address: "127.0.0.1", port: 0 }, settings, () => names)));
    afterAll(() => server.close());

    const sendUdp = (message: Buffer): Promise<Buffer | undefined> =>
        new Promise((resolve) => {
            const socket = createSocket("udp4");
            const end = (answer?: Buffer): void => {
                clearTimeout(timer);
                socket.close();
                resolve(answer);
            };
            const timer = setTimeout(() => end(), 300);
            socket.on("message", end);
            socket.send(message, server.port, "127.0.0.1");
        });

    async function udp(type: "A" | "AAAA" | "SRV" | "SOA", name: string): Promise<DecodedPacket & { rcode?: string }> {
        const answer = await sendUdp(encode({ type: "query", id: 7, questions: [{ type, name }] }));
        if (answer === undefined) throw new Error("no answer");
        return decode(answer);
    }
    const data = ({ answers = [] }: DecodedPacket): unknown[] =>
        answers.map((record) => ("data" in record ? record.data : ""));

    test.each([
        ["A", "web-shop.marathon.mesos", "NOERROR", ["10.0.0.4", "10.0.0.5"]],
        ["A", "WEB-Shop.Marathon.mesos", "NOERROR", ["10.0.0.4", "10.0.0.5"]],
        ["A", "leader.mesos", "NOERROR", ["10.0.0.1"]],
        ["A", "web.shop.marathon.mesos", "NOERROR", ["10.0.0.4", "10.0.0.5"]],
        ["SRV", "_leader._tcp.mesos", "NOERROR", [{ target: "leader.mesos", port: 5050, priority: 0, weight: 0 }]],
        ["AAAA", "leader.mesos", "NOERROR", []],
        ["A", "marathon.mesos", "NOERROR", []],
        ["SOA", "mesos", "NOERROR", []],
        ["A", "nobody.marathon.mesos", "NXDOMAIN", []],
        ["A", "example.org", "REFUSED", []],
        ["A", "notmesos", "REFUSED", []],
    ] as const)("%s %s: %s", async (type, name, code, expected) => {
        const answer = await udp(type, name);
        expect([answer.id, answer.rcode, data(answer).sort()]).toEqual([7, code, expected]);
    });

    test("limits how long resolvers cache a missing name", async () => {
        const { authorities = [] } = await udp("A", "nobody.marathon.mesos");
        expect(authorities).toMatchObject([{ type: "SOA", name: "mesos", ttl: 5, data: { minimum: 5 } }]);
    });

    test("has SRV records with ports, and an address for each target", async () => {
        const answer = await udp("SRV", "_web-shop._tcp.marathon.mesos");
        const places = data(answer) as { target: string; port: number }[];
        expect(places.map(({ port }) => port).sort()).toEqual([31000, 31001]);
        const targets = answer.additionals?.map((record) => [record.name, "data" in record && record.data]) ?? [];
        expect(Object.fromEntries(targets)).toEqual({
            [places.find(({ port }) => port === 31000)?.target ?? ""]: "10.0.0.4",
            [places.find(({ port }) => port === 31001)?.target ?? ""]: "10.0.0.5",
        });
    });

    test("rotates the addresses", async () => {
        const firsts = new Set<unknown>();
        for (let i = 0; i < 4; i++) firsts.add(data(await udp("A", "web-shop.marathon.mesos"))[0]);
        expect(firsts).toEqual(new Set(["10.0.0.4", "10.0.0.5"]));
    });

    test("truncates long answers by UDP, and sends them by TCP", async () => {
        const short = await udp("A", "many.marathon.mesos");
        expect([short.flag_tc, data(short)]).toEqual([true, []]);
        const whole = await new Promise<DecodedPacket>((resolve) => {
            const socket = connect(server.port, "127.0.0.1");
            let all = Buffer.alloc(0);
            socket.on("data", (part: Buffer) => {
                all = Buffer.concat([all, part]);
                if (all.length < 2 || all.length < 2 + all.readUInt16BE(0)) return;
                socket.destroy();
                resolve(streamDecode(all) as DecodedPacket);
            });
            socket.write(
                streamEncode({ type: "query", id: 1, questions: [{ type: "A", name: "many.marathon.mesos" }] }),
            );
        });
        expect(data(whole)).toHaveLength(60);
    });

    test("ignores invalid packets and responses", async () => {
        expect(await sendUdp(Buffer.from("rubbish"))).toBeUndefined();
        expect(await sendUdp(encode({ type: "response", id: 1 }))).toBeUndefined();
        expect((await udp("A", "leader.mesos")).rcode).toBe("NOERROR");
    });

    test("removes the name of a lost leader", async () => {
        const before = names;
        names = buildNames([service("/shop/web", "10.0.0.4")], undefined, settings);
        expect((await udp("A", "leader.mesos")).rcode).toBe("NXDOMAIN");
        names = before;
    });
});
