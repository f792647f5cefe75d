/** The site's own scripts: one resource for each step and host, before the services there. */
import { register, type Registered, siteOf } from "./register";

const lab = siteOf("lab/Pulumi.lab.yaml");
const pools = lab["pools"] as Record<string, object>;
const step = (name: string, more: object = {}) => ({ name, script: `echo ${name}\n`, ...more });
const site = {
    ...lab,
    masters: { ...(lab["masters"] as object), setup: [step("kernel")] },
    pools: {
        ...pools,
        relval: {
            ...pools["relval"],
            setup: [
                step("cvmfs", { undo: "umount /cvmfs", environment: { PROXY: "squid", TOKEN: "t:${secret:token}" } }),
                step("swap", { version: 2 }),
            ],
        },
    },
};

let all: Registered[];
beforeAll(async () => (all = await register(site, { "pulumi-mesos:token": "hunter2" })));

const isCommand = ({ type }: Registered): boolean => type === "command:local:Command";
const find = (name: string): Registered => {
    const found = all.find((one) => one.name === name && one.type !== "mesos:index:Certificate");
    if (found === undefined) throw new Error(`there is no ${name}`);
    return found;
};

test("names and types are addresses in the state", () => {
    const steps = all.filter((one) => isCommand(one) || one.type.endsWith(":HostSetup"));
    expect(steps.map(({ type, name }) => `${type} ${name}`).sort()).toEqual([
        "command:local:Command bm1/kernel",
        "command:local:Command bm2/kernel",
        "command:local:Command bm3/kernel",
        "command:local:Command bm6/cvmfs",
        "command:local:Command bm6/swap",
        "pulumi-mesos:shared:HostSetup setup",
    ]);
});

test("steps come in their order, and before every service of the host; a quorum waits for all of its hosts", () => {
    expect(find("bm6/cvmfs").options.dependsOn).toEqual([]);
    expect(find("bm6/swap").options.dependsOn).toEqual(["bm6/cvmfs"]);
    expect(find("agent-bm6").options.dependsOn).toEqual(expect.arrayContaining(["bm6/cvmfs", "bm6/swap"]));
    expect(find("agent-bm4").options.dependsOn.filter((name) => name.includes("/"))).toEqual([]);
    for (const service of ["zookeeper-bm1", "master-bm1"])
        expect(find(service).options.dependsOn).toEqual(expect.arrayContaining(["bm1/kernel", "bm3/kernel"]));
});

test("hosts of a quorum take turns", () => {
    expect(["bm1", "bm2", "bm3"].map((host) => find(`${host}/kernel`).options.dependsOn)).toEqual([
        [],
        ["bm1/kernel"],
        ["bm2/kernel"],
    ]);
});

test("the state has no path of this machine, the script is readable, and only secrets are secret", () => {
    const { inputs } = find("bm6/cvmfs");
    const { environment, ...rest } = inputs as { environment: Record<string, string> };
    expect(rest).toMatchObject({ stdin: "echo cvmfs\n", logging: "stderr" });
    expect(JSON.stringify(inputs)).not.toContain(process.cwd());
    expect(environment).toMatchObject({
        PULUMI_MESOS_SETUP_HOST: "bm6",
        PULUMI_MESOS_SETUP_UNDO: "umount /cvmfs",
        PULUMI_MESOS_SETUP_ENV_PROXY: "squid",
        PULUMI_MESOS_SETUP_ENV_TOKEN: "t:hunter2",
        PULUMI_MESOS_SETUP_SECRETS: "TOKEN",
    });
    expect(Object.keys(find("bm6/swap").inputs)).not.toContain("delete");
});

test("without steps there is no resource more", async () => {
    expect((await register(lab)).filter((one) => isCommand(one) || one.type.endsWith(":HostSetup"))).toEqual([]);
});
