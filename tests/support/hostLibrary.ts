/** Runs the hosts' code for installations on this machine, with its records in a folder of the test. */
import { runProcess } from "../../common/process";
import { readLibrary } from "../../provider/host/library";

/** Python that follows the library. The folder is the first argument of the program. */
export const RECORDS_IN_FOLDER = `STATE = CACHE = NEEDRESTART = sys.argv[1]
LOCK = STATE + "/lock"
os.makedirs(STATE + "/artifacts", exist_ok=True)
ROOT_FILE.update(owner=pwd.getpwuid(os.getuid())[0], group=grp.getgrgid(os.getgid())[0])`;

/** @returns what the code prints, which is JSON */
export async function runLibrary(dir: string, code: string, env: NodeJS.ProcessEnv = {}): Promise<unknown> {
    const input = `${readLibrary(["host_install", "host_simulate"])}
${RECORDS_IN_FOLDER}
${code}`;
    const options = { input, env: { ...process.env, no_proxy: "*", ...env }, timeoutSec: 120 };
    const result = await runProcess("python3", ["-", dir], options);
    if (result.code !== 0) throw new Error(result.stderr);
    return JSON.parse(result.stdout.toString());
}
