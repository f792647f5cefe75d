/** Interactive analysis by `pulumi up`, with real JupyterLab, Dask, uproot and coffea on real Mesos. */
import { sendRequest } from "../../clients/http/request";
import {
    addAnalysis,
    askJupyter,
    BALANCER_HOST,
    BALANCER_IDLE_SEC,
    DATA,
    FILE_COUNT,
    hasWorkers,
    jupyterAnswers,
    Kernel,
    loginOf,
    MEMBERS,
    NOTEBOOK_HOST,
    offerEnvironment,
    placeFiles,
    PYTHON,
    WORKER_HOSTS,
    workersOf,
} from "../e2e/support/analysis";
import { leadingMaster, operatorCall } from "../e2e/support/endpoints";
import { addressOf, AGENTS, lab, on, powerOn } from "../e2e/support/hosts";
import { copyDir } from "../e2e/support/places";
import { run } from "../e2e/support/processes";
import { healthy } from "../e2e/support/site";
import { declare, forgetOutputs, NOW, preview, startPulumi, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually, pause, tell } from "../e2e/support/steps";

startFrom(asProgram());

const HISTOGRAM = Array.from({ length: FILE_COUNT }, (_, bin) => 100 + bin);
const ANALYSIS = `
import numpy
paths = [f"${DATA}/{number}.root" for number in range(${FILE_COUNT})]
def fill(path, seconds):
    import uproot
    time.sleep(seconds)
    with uproot.open(path) as file:
        return numpy.histogram(file["Events/pt"].array(library="np"), ${FILE_COUNT}, (0, ${FILE_COUNT}))[0]
`;
const SUM = "client.submit(sum, parts).result(200).tolist()";

let alice: Kernel;
let bob: Kernel;

beforeAll(offerEnvironment);

test("one up gives each user a JupyterLab that only their own token opens", async () => {
    declare(addAnalysis);
    // Each agent unpacks and compiles a gigabyte of Python.
    expect(await startPulumi(["up", ...NOW], {}, 900).ended).toMatchObject({ code: 0 });
    forgetOutputs();
    await placeFiles();
    [alice, bob] = [await Kernel.start("alice"), await Kernel.start("bob")];
    expect(await alice.evaluate("[getpass.getuser(), os.getcwd()]")).toEqual(["analyst-alice", `${DATA}/homes/alice`]);
    expect((await askJupyter("alice", "/lab")).text).toContain("<title>JupyterLab</title>");
    for (const token of ["", (await loginOf("bob")).token])
        expect((await askJupyter("alice", "/api/kernels", { token })).status).toBe(403);
    for (const path of ["/etc/mesos-dask/alice.token", `${DATA}/homes/alice`])
        expect(await bob.evaluate(`os.access("${path}", os.R_OK)`)).toBe(false);
    expect(await alice.evaluate("get_ipython().kernel.parent.transport")).toBe("ipc");
    expect(await preview()).toMatch(/Resources:\n\s+\d+ unchanged\n/);
}, 1_200_000);

test("a JupyterLab answers only by HTTPS, and only under its own name", async () => {
    const { host, token } = await loginOf("alice");
    const ask = async (url: string, name: string) => {
        const headers = { Host: name, Authorization: `token ${token}` };
        const answer = await sendRequest(url, { headers, signal: AbortSignal.timeout(30_000) });
        return [answer.resume().statusCode, answer.headers.location];
    };
    expect(await ask(`http://${addressOf(BALANCER_HOST)}/lab`, host)).toEqual([301, `https://${host}/lab`]);
    const config = await on(BALANCER_HOST, "cat /var/lib/pulumi-mesos/haproxy/haproxy.cfg");
    expect(config.match(/^frontend .*/gm)).toEqual(["frontend health", "frontend by-name", "frontend by-name-tls"]);
    const task = `${addressOf(NOTEBOOK_HOST)}:${await alice.evaluate<string>('os.environ["PORT0"]')}/api/status`;
    await expect(ask(`http://${task}`, host)).rejects.toThrow();
    // Its certificate has a name that only the load balancers ask for.
    const askTask = (name: string): Promise<string> =>
        on(
            NOTEBOOK_HOST,
            `curl -sk -o /dev/null -w '%{http_code}' -H @- -H 'Host: ${name}' https://${task}`,
            `Authorization: token ${token}`,
        );
    expect([await askTask(host), await askTask(NOTEBOOK_HOST)]).toEqual(["200", "403"]);
});

test("a notebook that runs out of memory is told so, and the other kernels continue", async () => {
    await alice.run('kept = b"x" * (600 << 20); time.sleep(5)');
    const greedy = await Kernel.start("alice");
    await expect(greedy.run('x = b"x" * (1600 << 20)')).rejects.toThrow(/^MemoryError: .* 1400 MiB .*kernel restarts/);
    expect(await alice.evaluate('len(globals().pop("kept")) >> 20')).toBe(600);
    expect((await greedy.run("print(6 * 7)")).stdout).toBe("42\n");
});

test("a silent notebook keeps its connection beyond the load balancer's limit", async () => {
    expect(await alice.evaluate(`time.sleep(${BALANCER_IDLE_SEC + 5}) or "awake"`)).toBe("awake");
});

test("a cluster grows for a histogram over many files, and shrinks when it is idle", async () => {
    const { stdout, stderr } = await alice.run(`${ANALYSIS}
begun = time.monotonic()
cluster = MesosCluster()
client = Client(cluster)
parts = client.map(fill, paths, seconds=0.3)
wait(parts, 120, return_when="FIRST_COMPLETED")
print(f"{time.monotonic() - begun:.1f}")`);
    tell(`first result after ${stdout.trim()} s ${stderr}`);
    await hasWorkers("alice", 6);
    expect(await alice.evaluate(SUM)).toEqual(HISTOGRAM);
    await alice.run("del parts");
    await hasWorkers("alice", 0);
});

test("an agent loses its power in the middle: no file is lost or counted twice", async () => {
    await alice.run(`cluster.scale(4); client.wait_for_workers(4, 120)
parts = client.map(fill, paths, seconds=0.5)
for _ in zip(range(30), as_completed(parts)): pass`);
    expect(await alice.evaluate("len({w.host for w in cluster.scheduler.workers.values() if w.has_what})")).toBe(2);
    await lab("power-cut", WORKER_HOSTS[0]);
    try {
        expect(await alice.evaluate("all(part.done() for part in parts)")).toBe(false);
        expect(await alice.evaluate(SUM)).toEqual(HISTOGRAM);
    } finally {
        await powerOn(WORKER_HOSTS[0]);
    }
    await healthy();
    await alice.run("client.wait_for_workers(4, 120)");
});

test("workers and their results outlive the framework's instances and the leading master", async () => {
    const before = await hasWorkers("alice", 4);
    await alice.run("parts = client.map(fill, paths, seconds=0.4)");
    await Promise.all(MEMBERS.map((host) => on(host, "systemctl restart mesos-analysis")));
    await on((await leadingMaster()) ?? "", "systemctl restart mesos-master");
    await alice.run("cluster.scale(6); client.wait_for_workers(6, 180)");
    expect(await alice.evaluate(SUM)).toEqual(HISTOGRAM);
    expect(await hasWorkers("alice", 6)).toEqual(expect.arrayContaining(before));
});

test("a second user at a full pool gets the share by weight, and the first keeps all results", async () => {
    // Scattered values cannot be computed again.
    await alice.run("kept = client.scatter(list(range(60)))");
    await bob.run("cluster = MesosCluster(6); client = Client(cluster); client.wait_for_workers(4, 180)");
    const shares = [await hasWorkers("alice", 2), await hasWorkers("bob", 4)];
    const { text } = await run(process.execPath, ["cli/pulumi-mesos.mjs", "why", "analysis", "-s", "lab"], {
        cwd: copyDir(),
    });
    expect(text).toContain("Dask worker");
    await pause(30_000);
    expect([await workersOf("alice"), await workersOf("bob")]).toEqual(shares);
    expect(await alice.evaluate("sum(client.gather(kept))")).toBe(1770);
    expect(await bob.evaluate("client.submit(getpass.getuser).result(60)")).toBe("analyst-bob");
});

test("others connect to a cluster's address with its credentials, and not with those of another cluster", async () => {
    const address = await alice.evaluate<string>("cluster.scheduler_address");
    for (const kernel of [alice, bob]) await kernel.run('cluster.write_credentials("~/dask.pem")');
    const connectAs = (user: string): Promise<string> =>
        on(
            NOTEBOOK_HOST,
            `${PYTHON} -`,
            `from distributed import Client, Security
security = Security(tls_ca_file="${DATA}/homes/alice/dask.pem", tls_client_cert="${DATA}/homes/${user}/dask.pem", require_encryption=True)
with Client("${address}", security=security, timeout=10) as client: print(client.submit(pow, 2, 5).result())`,
        );
    expect(await connectAs("alice")).toBe("32\n");
    await expect(connectAs("bob")).rejects.toThrow(/SSLError|CommClosedError/);
});

test("no token is in Mesos' state, a log, an argument or an environment", async () => {
    const shown = `journalctl -o cat; cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ; find /var/lib/mesos -type f '(' -name 'std*' -o -name '*.info' ')' -exec cat {} +; true`;
    const texts = await Promise.all([...AGENTS, ...MEMBERS].map((host) => on(host, shown)));
    const all = [JSON.stringify(await operatorCall("GET_STATE")), ...texts].join();
    expect(["MESOS_DASK_WORKER", "is running at"].filter((text) => !all.includes(text))).toEqual([]);
    for (const user of ["alice", "bob"]) expect(all.includes((await loginOf(user)).token)).toBe(false);
});

test("a kernel that dies leaves no busy workers behind, and the other user gets their place", async () => {
    await bob.run("busy = client.map(time.sleep, range(1000, 1008)); import signal; signal.alarm(3)");
    await hasWorkers("bob", 0);
    await hasWorkers("alice", 6);
});

test("a notebook shows no link to the dashboard, which is off, and opens root:// URLs", async () => {
    expect(await alice.evaluate("client.dashboard_link")).toBe("");
    expect(await alice.evaluate("client._repr_html_()")).not.toContain("<a ");
    // Nothing listens there, so the error is that of XRootD's own client.
    const open = `os.environ.update(XRD_CONNECTIONRETRY="1", XRD_CONNECTIONWINDOW="1")
import uproot
uproot.open("root://127.0.0.1:1//events.root")`;
    await expect(alice.run(open)).rejects.toThrow(/Connection error/);
});

test("coffea runs on a cluster, and closing the cluster ends its workers", async () => {
    await alice.run(`cluster.scale(2)
import hist
from coffea import nanoevents, processor
class Spectrum(processor.ProcessorABC):
    def process(self, events):
        return {"pt": hist.Hist.new.Reg(${FILE_COUNT}, 0, ${FILE_COUNT}).Double().fill(events.pt)}
    def postprocess(self, result):
        return result
runner = processor.Runner(processor.DaskExecutor(client=client, status=False), schema=nanoevents.BaseSchema)
result = runner({"lab": paths}, treename="Events", processor_instance=Spectrum())`);
    expect(await alice.evaluate('result["pt"].values().tolist()')).toEqual(HISTOGRAM);
    await alice.run("client.close(); cluster.close()");
    await hasWorkers("alice", 0);
});

test("the notebook is told of a size that fits nowhere, and of a broken environment", async () => {
    await expect(alice.run("MesosCluster(cpus=64)")).rejects.toThrow(/64 CPUs.* fits on no agent; .* room for 3 CPUs/);
    for (const host of WORKER_HOSTS)
        await on(host, `mkdir ${DATA}/modules && echo 'import missing_library' >${DATA}/modules/dask.py`);
    try {
        const { stderr } = await alice.run(`with MesosCluster(1) as cluster:
    for _ in range(90):
        time.sleep(1)
        if any("failed" in problem for problem in cluster.problems): break`);
        expect(stderr).toMatch(/a worker on \S+ has failed: ModuleNotFoundError: No module named 'missing_library'/);
    } finally {
        for (const host of WORKER_HOSTS) await on(host, `rm -r ${DATA}/modules`);
    }
    await hasWorkers("alice", 0);
});

test("a module that the workers lack is named, and no worker dies for it", async () => {
    await alice.run(`open("mine.py", "w").write("def f(x): return x + 1")
import importlib; importlib.invalidate_caches(); import mine
cluster = MesosCluster(1); client = Client(cluster); client.wait_for_workers(1, 120)`);
    const workers = await hasWorkers("alice", 1);
    await expect(alice.run("future = client.submit(mine.f, 1); future.result(60)")).rejects.toThrow(
        /^ModuleNotFoundError: No module named 'mine' .*client\.upload_file\("mine\.py"\)/,
    );
    await alice.run('client.upload_file("mine.py"); client.retry([future])');
    expect(await alice.evaluate("future.result(60)")).toBe(2);
    expect(await workersOf("alice")).toEqual(workers);
    await alice.run("client.close(); cluster.close()");
    await hasWorkers("alice", 0);
});

test("a worker that exceeds its memory is reported and replaced", async () => {
    const { stderr } = await alice.run(`with MesosCluster(1, memory="300MiB") as cluster, Client(cluster) as client:
    greedy = client.submit(lambda: len(b"x" * 2**30))
    for _ in range(90):
        time.sleep(1)
        if any("failed" in problem for problem in cluster.problems): break
    greedy.cancel()
    client.submit(pow, 2, 5).result(90)`);
    expect(stderr).toMatch(/a worker on \S+ has failed: (Memory limit exceeded|.*signal Killed)/);
    await hasWorkers("alice", 0);
});

test("the load balancer gets a new certificate without a lost request", async () => {
    const read = (): Promise<string> =>
        on(
            BALANCER_HOST,
            `openssl s_client -connect 127.0.0.1:443 </dev/null 2>/dev/null | openssl x509 -noout -serial`,
        );
    const before = await read();
    declare((site) => {
        addAnalysis(site);
        site["certificates"] = { days: 30 };
    });
    const statuses: unknown[] = [];
    let isRenewing = true;
    const keepAsking = async (): Promise<void> => {
        for (; isRenewing; await pause(50))
            statuses.push(await askJupyter("alice", "/api/status").then(({ status }) => status, String));
    };
    const asking = keepAsking();
    try {
        await up();
        await eventually("the new certificate is presented", async () => (await read()) !== before || undefined);
    } finally {
        isRenewing = false;
        await asking;
    }
    expect(new Set(statuses)).toEqual(new Set([200]));
});

test("a quota limits the workers of all users together, and is divided by weight", async () => {
    declare((site) => {
        addAnalysis(site);
        Object.assign(site, { quotas: { analysis: { limits: { cpus: 3 } } } });
    });
    await up();
    await alice.run("cluster = MesosCluster(6); cluster.wait_for_workers(3, 120); time.sleep(5)");
    expect(await workersOf("alice")).toHaveLength(3);
    bob = await Kernel.start("bob");
    await bob.run("cluster = MesosCluster(6); cluster.wait_for_workers(2, 120); time.sleep(15)");
    expect([(await workersOf("alice")).length, (await workersOf("bob")).length]).toEqual([1, 2]);
});

test("a new token replaces the old one, a removed user loses all workers, and home folders outlast restarts and users", async () => {
    const { token } = await loginOf("alice");
    declare((site) => {
        addAnalysis(site, ["alice"]);
        Object.assign(site, {
            secrets: { generations: { "analysis-alice-token": 2 } },
        });
    });
    await up();
    forgetOutputs();
    await jupyterAnswers("alice");
    expect((await askJupyter("alice", "/api/kernels", { token })).status).toBe(403);
    expect((await askJupyter("alice", "/api/contents")).text).toContain("dask.pem");
    expect(await on(NOTEBOOK_HOST, `ls ${DATA}/homes/bob`)).toBe("dask.pem\n");
    alice = await Kernel.start("alice");
    await alice.run("cluster = MesosCluster(1); cluster.wait_for_workers(1, 120)");
    await hasWorkers("alice", 1);
    await hasWorkers("bob", 0);
});
