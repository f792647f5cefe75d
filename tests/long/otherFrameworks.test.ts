/** Real Spark, Airflow's client and a subscription like Jenkins', set up as docs/frameworks.md says, beside a production. */
import { randomUUID } from "node:crypto";
import { jenkinsSubscription } from "../support/jenkinsSubscription";
import { anotherMasterLeads, ask, leadingMaster } from "../e2e/support/endpoints";
import { addressOf, AGENTS, on, QUORUM } from "../e2e/support/hosts";
import { addRecipes, AVMESOS, listBlocks, offerPackages, readProgram, startAs } from "../e2e/support/otherFrameworks";
import { expectOnlyDeclaredPorts, listeningPorts } from "../e2e/support/ports";
import { declare, forgetOutputs, outputs, preview, type Site, upWith } from "../e2e/support/stack";
import { eventually } from "../e2e/support/steps";
import { tryVerb } from "../e2e/support/verbs";
import { addWork, campaign, placeSources, working } from "../e2e/support/workqueue";

const [SUBMITTER, JENKINS] = AGENTS;
const JENKINS_UID = 1000;
const NOBODY_UID = 65_534;
const RELAY = "http://127.0.0.1:505";
const PI_COMMAND = /^\$ (.*)/.exec(listBlocks("console").join(""))?.[1] ?? "";

beforeAll(async () => {
    await Promise.all([offerPackages(), placeSources(), on(SUBMITTER, "useradd -m alice && useradd -m airflow")]);
});

function deploy(change?: (site: Site) => void): Promise<string> {
    declare((site) => {
        addWork(site, 5000, 2);
        delete (site["workloads"] as { validations?: unknown }).validations;
        // Room for an executor of Spark's default size beside the workers.
        Object.assign(site.pools["build"]?.resources ?? {}, { cpus: 2, memMiB: 2048 });
        addRecipes(site);
        change?.(site);
    });
    forgetOutputs();
    return upWith({ timeoutSec: 900 });
}

/** @returns the status, and the start of the answer */
function subscribe(uid: number, role: string, { host = JENKINS, url = RELAY } = {}): Promise<string> {
    const program = `import http.client, os, socket, sys
os.setuid(${uid})
# As on a busy host, the table of sockets has several pages.
others = [socket.create_server(("127.0.0.1", 0)) for _ in range(100)]
master = http.client.HTTPConnection("${new URL(url).host}", timeout=30)
master.request("POST", "/api/v1/scheduler", sys.stdin.buffer.read(), {"Content-Type": "application/json"})
answer = master.getresponse()
print(answer.status, answer.read1().decode())`;
    return on(host, `python3 -c '${program}'`, jenkinsSubscription(randomUUID(), role));
}

const countResults = async (): Promise<number> => (await campaign("production"))?.tasks.done ?? 0;

test("one up installs the recipes, and status shows the relays", async () => {
    await deploy();
    expect(await preview()).toMatch(/Resources:\n\s+\d+ unchanged\n/);
    const { stdout } = await tryVerb("status");
    expect(stdout.match(/(2 × )?relay serving/g)).toEqual(["2 × relay serving", "relay serving"]);
}, 1_200_000);

test("Spark finishes the manual's job while the production goes on", async () => {
    await working(1);
    const before = await countResults();
    const { code, text } = await startAs(SUBMITTER, "alice", PI_COMMAND).ended;
    expect(text).toContain("Pi is roughly 3.1");
    expect(text).not.toContain("WARN Session");
    expect(code).toBe(0);
    expect(await countResults()).toBeGreaterThan(before);
    expect(await campaign("production")).toMatchObject({ state: "running", tasks: { failed: 0 } });
});

test("a job uses the declared ports, and keeps its executors when the relay and the leader restart", async () => {
    await on(SUBMITTER, "cat >/home/alice/shuffle.py", readProgram("shuffle.py"));
    // Spark's own page is not for other hosts.
    const job = startAs(SUBMITTER, "alice", "/opt/spark/bin/spark-submit --conf spark.ui.enabled=false shuffle.py go");
    const logs = (pattern: RegExp, times: number) =>
        eventually(
            String(pattern),
            () => (job.text.match(pattern) ?? [])[times - 1],
            { timeoutSec: 180 },
            () => job.text,
        );
    await logs(/Registering block manager \S+:31900/g, 2);
    expect(await listeningPorts(SUBMITTER)).toEqual(expect.arrayContaining([7080, 7100, 31_900]));
    await expectOnlyDeclaredPorts();

    await on(SUBMITTER, "systemctl restart mesos-relay-spark");
    await logs(/Subscribed to the master/g, 2);
    const leader = (await leadingMaster()) ?? QUORUM[0];
    await on(leader, "systemctl restart mesos-master");
    await anotherMasterLeads(leader);
    await logs(/Subscribed to the master/g, 3);

    await on(SUBMITTER, "touch /home/alice/go");
    const { text } = await job.ended;
    expect(text).toContain("sums [(0, 249500), (1, 250000)]");
    expect(text).toContain(`hosts ${AGENTS[0]} ${AGENTS[1]}`);
    expect(text.match(/Registered executor/g)).toHaveLength(2);
});

test("without the relay, Spark logs in with a file, and shows its secret nowhere", async () => {
    const secret = (await outputs()).frameworks["spark"]?.secret ?? "";
    await on(SUBMITTER, "runuser -l alice -c 'umask 077; cat >spark-secret'", secret);
    await on(
        SUBMITTER,
        "cat /opt/spark/conf/spark-defaults.conf - >/home/alice/direct.conf",
        listBlocks("properties")[0],
    );
    await on(SUBMITTER, "cat >/home/alice/authorities.pem", (await outputs()).authorities);
    const withTls = "env LIBPROCESS_SSL_ENABLED=true LIBPROCESS_SSL_CA_FILE=/home/alice/authorities.pem";
    const job = startAs(SUBMITTER, "alice", `${withTls} ${PI_COMMAND.replace(" ", " --properties-file direct.conf ")}`);
    await eventually(
        "an executor runs",
        () => /TASK_RUNNING/.exec(job.text)?.[0],
        { timeoutSec: 180 },
        () => job.text,
    );
    for (const host of AGENTS) expect((await on(host, "ps -eww -o args")).includes(secret)).toBe(false);
    const { text } = await job.ended;
    expect(text.includes(secret)).toBe(false);
    expect(text).toMatch(/Subscribed to the master \S+:5050[^]*Pi is roughly 3\.1/);
});

test("Airflow's client runs a task", async () => {
    await on(SUBMITTER, `/opt/pyspark/bin/pip install -q ${AVMESOS}`);
    await on(SUBMITTER, "cat >/home/airflow/task.py", readProgram("airflow_task.py"));
    const { text } = await startAs(SUBMITTER, "airflow", "/opt/pyspark/bin/python task.py", listBlocks("ini")[0]).ended;
    expect(text).toContain("TASK_FINISHED");
});

test("a framework without a login gets in only with its role, as its user, and on its host", async () => {
    expect(await subscribe(JENKINS_UID, "ci")).toContain("SUBSCRIBED");
    for (const role of ["workqueue", "*"])
        expect(await subscribe(JENKINS_UID, role)).toContain("Not authorized to register");
    expect(await subscribe(NOBODY_UID, "ci")).toContain("403 the user nobody is not in frameworks.jenkins.relay.users");
    expect(await subscribe(0, "ci")).toContain("403 the user root is not in");
    // The firewall admits the masters to this port, but no other agent.
    const elsewhere = { host: QUORUM[0], url: `http://${addressOf(JENKINS)}:505` };
    expect(await subscribe(JENKINS_UID, "ci", elsewhere)).toContain("403 the relay takes calls only from its own host");
    const call = { method: "POST", body: { type: "SUBSCRIBE" } } as const;
    expect((await ask((await leadingMaster()) ?? QUORUM[0], 5050, "/api/v1/scheduler", call)).status).toBe(401);
    expect(await on(JENKINS, "stat -c '%a %U' /etc/pulumi-mesos/mesos-relay-jenkins.json")).toBe("600 mesos-relay\n");
});

test("one relay gets a new secret, and another leaves without harming its neighbour", async () => {
    await deploy((site) => {
        site["secrets"] = { generations: { "principal-jenkins": 2 } };
        delete (site["frameworks"] as { airflow: { relay?: unknown } }).airflow.relay;
    });
    expect(await subscribe(JENKINS_UID, "ci")).toContain("SUBSCRIBED");
    expect(await listeningPorts(SUBMITTER)).not.toContain(506);
    const files = await on(SUBMITTER, "ls /etc/pulumi-mesos /usr/local/lib/pulumi-mesos");
    expect(files).not.toContain("airflow");
    expect(files.split("\n")).toEqual(expect.arrayContaining(["relay.js", "mesos-http-driver.jar"]));
    const alice = Number(await on(SUBMITTER, "id -u alice"));
    expect(await subscribe(alice, "spark", { host: SUBMITTER })).toContain("SUBSCRIBED");
});
