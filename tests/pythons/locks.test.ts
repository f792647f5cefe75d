/** The hosts' own code creates each environment with this Python, from the real wheels. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listTree } from "../../common/listTree";
import { readLibrary, toPython } from "../../provider/host/library";
import type { PythonEnvironment } from "../../site/workloads/hostProgram";
import analysis from "../../workloads/analysis/program.json";
import builds from "../../workloads/builds/program.json";

const root = join(__dirname, "..", "..");
const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-locks-"));
afterAll(() => rmSync(dir, { recursive: true }));

const run = (program: string, args: readonly string[], input = ""): string =>
    execFileSync(program, args, {
        input,
        cwd: dir,
        env: {
            ...process.env,
            PYTHONPATH: join(root, "workloads/analysis/program/python"),
            PYTHONPYCACHEPREFIX: join(dir, "cache"),
            PIP_COMPILE: "no",
        },
        encoding: "utf8",
        stdio: "pipe",
        timeout: 1_800_000,
    });

const minorOf = (version: string): number => Number(version.split(".")[1]);
const isForAnalysis = minorOf(run("python3", ["-V"])) >= minorOf(analysis.environment.minPython);

/** @returns the folder of its programs */
function create({ name, lockFile, minPython }: PythonEnvironment): string {
    const prefix = join(dir, name);
    const code = `SYSTEM_PYTHON = sys.executable
package_manager = lambda: None
artifact = ${toPython({ prefix, minPython, sha256: "0" })}
create_environment(artifact, ${toPython(join(root, lockFile))}, provide_python(artifact))`;
    run("python3", ["-"], `${readLibrary(["host_install"])}\n${code}`);
    return join(prefix, "bin");
}

test("every program for hosts compiles without a warning", () => {
    const files = ["ansible-templates", "programs", "workloads"]
        .flatMap((folder) => listTree(join(root, folder)).map((file) => join(root, folder, file)))
        .filter((file) => file.endsWith(".py") && (isForAnalysis || !file.includes("/workloads/analysis/")));
    expect(run("python3", ["-W", "error", "-m", "py_compile", ...files])).toBe("");
});

test("aliBuild installs and starts", () => {
    expect(run(join(create(builds.environment), "aliBuild"), ["version"])).toContain("1.17.48");
});

const ANALYSIS = `import coffea.processor, hist, jupyterlab.labapp, numpy, pulumi_mesos_dask, uproot, XRootD.client
from distributed import Client
with uproot.recreate("a.root") as file:
    file["events"] = {"pt": numpy.arange(5)}
with Client(processes=False, protocol="tcp", host="127.0.0.1", dashboard_address="127.0.0.1:0") as client:
    print(client.submit(lambda: sum(uproot.open("a.root")["events"]["pt"].array())).result())`;

if (isForAnalysis)
    test("the environment for analysis is complete, and Dask reads a ROOT file in it", () => {
        const bin = create(analysis.environment);
        run(join(bin, "pip"), ["check"]);
        expect(run(join(bin, "python3"), ["-c", ANALYSIS])).toBe("10\n");
    });
else
    test("the environment for analysis is refused", () => {
        expect(() => create(analysis.environment)).toThrow(
            /needs Python 3.11 or newer, but the host has Python 3\.\d+/,
        );
    });
