import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { type Environment, PLACEHOLDER_URL } from "../../../clients/openstack/cloudFiles";
import { readCloudSettings } from "../../../clients/openstack/credentials";
import { prepareCloudVariables } from "../../../stack/cloudVariables";

const LOGIN = "username: u, password: p, project_name: t";
const HOME_FILE = "home/.config/openstack/clouds.yaml";
let root: string;
let warnings: string;

function write(file: string, text: string): string {
    const path = join(root, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
}

const writeCloud = (file: string, auth = `${LOGIN}, domain_id: d`, name = "lhc"): string =>
    write(file, `clouds: {${name}: {auth: {auth_url: "https://keystone.example.org", ${auth}}}}`);

const environmentWith = (env: Environment["env"]): Environment => ({
    env,
    home: join(root, "home"),
    cwd: join(root, "work"),
    read: (path) => (path.startsWith(tmpdir()) && existsSync(path) ? readFileSync(path, "utf8") : undefined),
});

function prepare(purpose: "preview" | "change" = "change", env: Environment["env"] = {}): Record<string, string> {
    const file = write(
        "site/Pulumi.a.yaml",
        "config: {pulumi-mesos:site: {openstack: {projects: {one: {cloud: lhc}}}}}",
    );
    return prepareCloudVariables({ stack: "a", folder: dirname(file), file }, purpose, environmentWith(env));
}

beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "cloud-variables-"));
    warnings = "";
    jest.spyOn(process.stderr, "write").mockImplementation((text) => Boolean((warnings += String(text))));
});
afterEach(() => {
    jest.restoreAllMocks();
    rmSync(root, { recursive: true });
});

test.each(["clouds.yaml", "clouds.yml"])("%s beside the stack file comes before the user's", (name) => {
    writeCloud(HOME_FILE);
    const path = writeCloud(`site/${name}`);
    expect(prepare()).toEqual({ OS_CLIENT_CONFIG_FILE: path });
});

test("the user's clouds.yaml stays in use if only it has the cloud", () => {
    writeCloud(HOME_FILE);
    writeCloud("site/clouds.yaml", LOGIN, "other");
    expect(prepare("preview")).toEqual({});
});

test("relative paths are resolved from the current folder, then from the project's", () => {
    writeCloud("site/clouds.yaml");
    const paths = { OS_CLIENT_CONFIG_FILE: writeCloud("work/mine.yaml"), OS_CACERT: write("site/ca.pem", "") };
    expect(
        prepare("change", { OS_CLIENT_CONFIG_FILE: "./mine.yaml", OS_CACERT: "ca.pem", OS_KEY: "-----BEGIN" }),
    ).toEqual(paths);
});

test("a secure.yaml that the plugin cannot find is named", () => {
    writeCloud("site/clouds.yaml", "username: u, domain_id: d");
    const path = write("site/secure.yaml", "clouds: {lhc: {auth: {password: p}}}");
    prepare();
    expect(warnings).toContain(`does not read ${path}`);
});

test.each([
    [LOGIN, "default"],
    [`${LOGIN}, user_domain_name: D`, "default"],
    ["token: x, project_name: t", "default"],
    [`${LOGIN}, user_domain_name: D, project_id: 1`, undefined],
    ["user_id: 1, password: p, project_id: 1", undefined],
    ["application_credential_id: i, application_credential_secret: s", undefined],
])("the default domain for {%s} is %s", (auth, domain) => {
    writeCloud(HOME_FILE, auth);
    expect(prepare()["OS_DEFAULT_DOMAIN"]).toBe(domain);
    expect(warnings).toBe("");
});

test("a missing domain is named if a default would break the login", () => {
    const path = writeCloud(HOME_FILE, "user_id: 1, password: p, project_name: t");
    expect(prepare()).toEqual({});
    expect(warnings).toContain(`fix: in ${path}`);
});

test("without any clouds.yaml, only a preview gets placeholders, and our client sends them nothing", () => {
    expect(prepare("change")).toEqual({});
    const variables = prepare("preview");
    const path = variables["OS_CLIENT_CONFIG_FILE"] ?? "";
    expect(parse(readFileSync(path, "utf8"))).toEqual({ clouds: { lhc: { auth: { auth_url: PLACEHOLDER_URL } } } });
    const environment = environmentWith({ ...variables, OS_PASSWORD: "p" });
    expect(() => readCloudSettings({ cloud: "lhc" }, environment)).toThrow('no clouds.yaml has the cloud "lhc"');
    rmSync(dirname(path), { recursive: true });
});
