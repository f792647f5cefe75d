/** Marathon's own package needs Mesos' library and options of Java that it does not bring (`tools/packager` in Marathon's sources). */
import { changed, faultsOf, planOf } from "./sites";

const frameworks = { marathon: { roles: ["services"], users: ["www"] } };
const distribution = { kind: "tarball", source: "mesos.tar.gz", sha256: "0".repeat(64), prefix: "/opt/mesos" };

const planMarathon = (changes: Readonly<Record<string, unknown>>) => {
    const [marathon] = planOf(changed({ frameworks, distribution, ...changes })).schedulers;
    const [member] = marathon?.members ?? [];
    if (member === undefined) throw new Error("the plan has no Marathon");
    const linesOf = (file: string): string[] => (member.files[file]?.content ?? "").split("\n");
    return {
        member,
        env: linesOf("/etc/marathon/marathon.env"),
        unit: linesOf("/etc/systemd/system/marathon.service"),
    };
};

test("the package's own program starts, with the options that Java 17 needs", () => {
    const { env, unit } = planMarathon({ "marathon members": ["bm1"], "marathon heapMiB": 2048 });
    expect(unit.find((line) => line.startsWith("ExecStart="))).toContain("exec /usr/share/marathon/bin/marathon;");
    expect(env).toContain("JDK_JAVA_OPTIONS=--add-opens=java.base/java.lang=ALL-UNNAMED");
    expect(env).toContain("MESOS_NATIVE_JAVA_LIBRARY=/opt/mesos/lib/libmesos.so");
    expect(env).toContain("JAVA_OPTS=-Xmx2048m");
});

test.each([
    ["bm1", "a host with a master has Mesos already", 0],
    ["bm7", "any other host gets it, for its library", 1],
])("%s: %s", (host, _, count) => {
    const spare = { "hosts bm7": { kind: "bareMetal", address: "10.0.0.7", zone: "a" } };
    expect(planMarathon({ ...spare, "marathon members": [host] }).member.artifacts).toHaveLength(count);
});

test("another program is started as declared, and needs nothing more", () => {
    const { env, unit, member } = planMarathon({ "marathon members": ["bm1"], "marathon program": "/opt/m/start" });
    expect(unit).toContain("ExecStart=/usr/local/lib/pulumi-mesos/marathon-launch /opt/m/start");
    expect(env.join()).not.toMatch(/JAVA/);
    expect(member.artifacts).toEqual([]);
});

test("an option with blanks is refused", () => {
    const options = { "marathon members": ["bm1"], "marathon javaOptions": ["-Xms1g -Xmx2g"] };
    expect(JSON.stringify(faultsOf(changed({ frameworks, ...options })))).toContain("one option without blanks");
});
