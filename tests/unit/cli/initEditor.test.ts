import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { initSite } from "../../../cli/init/command";

let folder: string;
const settingsFile = (): string => join(folder, ".vscode/settings.json");

beforeEach(() => (folder = mkdtempSync(join(tmpdir(), "init-editor-"))));
afterEach(() => rmSync(folder, { recursive: true }));

/** @returns what it printed */
async function init(): Promise<string> {
    const write = jest.spyOn(process.stdout, "write").mockReturnValue(true);
    try {
        await initSite(undefined, { cwd: folder });
        return write.mock.calls.map(([text]) => String(text)).join("");
    } finally {
        write.mockRestore();
    }
}

test("a new folder gets settings that name the package's schema", async () => {
    expect(await init()).not.toContain("add these settings");
    const url = "./node_modules/pulumi-mesos/schema/definitions.schema.json";
    expect(JSON.parse(readFileSync(settingsFile(), "utf8"))).toEqual({
        "json.schemas": [{ url, fileMatch: ["apps/**/*.json", "jobs/**/*.json"] }],
        "yaml.schemas": { [url]: ["apps/**/*.yaml", "apps/**/*.yml", "jobs/**/*.yaml", "jobs/**/*.yml"] },
    });
    expect(existsSync(url.replace("./node_modules/pulumi-mesos", join(__dirname, "../../..")))).toBe(true);
    expect(await init()).not.toContain("add these settings");
});

test("existing settings stay, and the missing ones are printed", async () => {
    const own = '// Ours\n{"editor.tabSize": 2}\n';
    mkdirSync(join(folder, ".vscode"));
    writeFileSync(settingsFile(), own);
    expect(await init()).toMatch(/add these settings to \.vscode\/settings\.json:\n[^]*definitions\.schema\.json/);
    expect(readFileSync(settingsFile(), "utf8")).toBe(own);
});
