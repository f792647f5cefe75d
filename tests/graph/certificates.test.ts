/** Certificates of the site's own authority, with Pulumi's mocks. */
import fs from "node:fs";
import { register, type Registered, siteOf } from "./register";

let all: Registered[];
beforeAll(async () => {
    const read = fs.readFileSync;
    const program = jest
        .spyOn(fs, "readFileSync")
        .mockImplementation(((path: string, ...more: never[]) =>
            /components.shared.host.discovery\.js$/.test(path)
                ? "the program"
                : read(path, ...more)) as typeof fs.readFileSync);
    all = await register({
        ...siteOf("lab/Pulumi.lab.yaml"),
        marathon: { members: ["bm[1-2]"], groups: { "/g": {} } },
        discovery: { hosts: ["bm3"] },
        certificates: { days: 30 },
    });
    program.mockRestore();
});

const hostConfig = (name: string): Registered["inputs"] => {
    const found = all.find((resource) => resource.type === "mesos:index:HostConfig" && resource.name === name);
    if (found === undefined) throw new Error(`there is no HostConfig ${name}`);
    return found.inputs;
};
test("creates one authority and a certificate for each server, under names that must not change", () => {
    const made = all.filter(({ type }) => /Certificate/.test(type));
    expect(
        made.map(({ type, name, options }) => `${type} ${name}${options.protect ? " protected" : ""}`).sort(),
    ).toEqual([
        "mesos:index:Certificate marathon-bm1",
        "mesos:index:Certificate marathon-bm2",
        ...[1, 2, 3, 4, 5, 6].map((number) => `mesos:index:Certificate mesos-bm${number}`),
        ...[1, 2, 3].map((number) => `mesos:index:Certificate zookeeper-bm${number}`),
        "mesos:index:CertificateAuthority authority",
        "pulumi-mesos:shared:SiteCertificates certificates",
    ]);
    const certificate = made.find(({ name }) => name === "marathon-bm2");
    expect(certificate?.inputs).toMatchObject({
        authority: { certificate: "the authority", key: "its key" },
        days: 30,
    });
});

test("each host gets its own certificate and key, and clients get the certificates of the authorities", () => {
    const host = hostConfig("marathon-bm2");
    const own = host["files"] as Record<string, unknown>;
    expect(own["/etc/marathon/tls-certificate.pem"]).toMatchObject({ content: "certificate-of-marathon-bm2" });
    expect(own["/etc/marathon/tls-key.pem"]).toMatchObject({
        content: "key-of-marathon-bm2",
        mode: "0600",
        owner: "marathon",
    });
    expect(own["/etc/marathon/tls-authorities.pem"]).toMatchObject({ content: "all authorities" });
    expect(host["service"]).toMatchObject({ kind: "marathon", tls: { ca: "all authorities" } });
    expect(
        (hostConfig("names-bm3")["files"] as Record<string, unknown>)["/etc/pulumi-mesos/names-authorities.pem"],
    ).toMatchObject({
        content: "all authorities",
    });
    expect(all.find(({ name }) => name === "g")?.inputs["server"]).toMatchObject({
        ca: "all authorities",
        urls: [expect.stringMatching(/^https:/), expect.anything()],
    });
    // No mark is left anywhere.
    expect(JSON.stringify(all.map(({ inputs }) => inputs))).not.toMatch(/@@(value|secret):/);
});
