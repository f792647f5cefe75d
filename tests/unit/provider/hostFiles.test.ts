/** How the hosts' code replaces a managed file, in a folder of the test. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runLibrary } from "../../support/hostLibrary";
import { hostTest } from "../../support/hostTest";

let dir: string;
let path: string;
beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-host-files-"));
    path = join(dir, "etc", "a.conf");
    mkdirSync(path, { recursive: true });
});
afterEach(() => rmSync(dir, { recursive: true }));

const evaluate = (expression: string): Promise<unknown> =>
    runLibrary(dir, `path = sys.argv[1] + "/etc/a.conf"\nprint(json.dumps(${expression}))`);
const WRITE = 'write_file(path, b"new", ROOT_FILE)';

hostTest("python3")("an empty folder, as Docker leaves one, counts as a missing file and is replaced", async () => {
    expect(await evaluate(`[file_state(path), ${WRITE}][0]`)).toEqual([null, null]);
    expect(readFileSync(path, "utf8")).toBe("new");
});

hostTest("python3")("a folder with files is refused, and stays as it is", async () => {
    writeFileSync(join(path, "mine"), "kept");
    await expect(evaluate("file_state(path)")).rejects.toThrow(`Is a directory: '${path}'`);
    await expect(evaluate(WRITE)).rejects.toThrow(`Directory not empty: '${path}'`);
    expect(readFileSync(join(path, "mine"), "utf8")).toBe("kept");
    expect(readdirSync(join(dir, "etc"))).toEqual(["a.conf"]);
});
