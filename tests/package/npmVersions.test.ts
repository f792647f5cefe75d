/** The README's two ways to install, and a colleague's `npm ci` afterwards, with the supported versions of npm. `PULUMI_MESOS_RUNS` is their number. */
import { copyFileSync, readFileSync, rmSync } from "node:fs";
import { basename, delimiter, join } from "node:path";
import { countRuns } from "../support/searches";
import { makeFolder, NEW_NODE, pack, root, run } from "./support/installed";

const readme = readFileSync(join(root, "README.md"), "utf8");

const COMMIT = "git init -q; git add .; git -c user.name=a -c user.email=a@example.org commit -qm all";

/** A repository of the package as it is after its build. */
const built = makeFolder("built");
let packed = "";
beforeAll(() => {
    packed = pack();
    run(built, "tar", "-xf", packed, "--strip-components=1");
    run(built, "sh", "-ec", `npm pkg delete scripts; ${COMMIT}`);
});

// The other suites install with the npm that comes with Node.js.
describe.each(["12.2.3", "11.21.3", "10.9.11"].slice(0, countRuns(1)))("npm %s", (version) => {
    const tools = makeFolder(`npm-${version}`);
    const path = [join(tools, "node_modules", ".bin"), process.env["PATH"]].join(delimiter);
    const shell = (cwd: string, line: string): string => run(cwd, "env", `PATH=${path}`, "sh", "-ec", line);
    beforeAll(
        () => void run(tools, "npm", "install", "--prefix", tools, "--ignore-scripts", `npm@${version}`, NEW_NODE),
    );

    function expectInstalled(site: string, command = "false"): void {
        expect(shell(site, "npm --version").trim()).toBe(version);
        shell(site, `${command}; npx --no pulumi-mesos init new`);
        shell(site, COMMIT);
        const clone = makeFolder(`${basename(site)}-clone`);
        run(clone, "git", "clone", "-q", site, ".");
        rmSync(site, { recursive: true });
        expect(shell(clone, "npm ci; npx --no pulumi-mesos check")).toMatch(/no errors/);
    }

    test("installs a packed file", () => {
        const site = makeFolder(`file-${version}`);
        copyFileSync(packed, join(site, basename(packed)));
        expectInstalled(site, /npm install \S+\.tgz/.exec(readme)?.[0]);
    });

    test("installs from Git", () => {
        // A build takes minutes, so only the strictest version does it.
        const repository = version.startsWith("12.") ? root : built;
        const [command = "false"] = /npm install [^`\n]*git\+/.exec(readme) ?? [];
        expectInstalled(makeFolder(`git-${version}`), `${command}file://${repository}`);
    });
});
