/** The lab runs on the product's defaults. lab/internals.md lists the exceptions, each with its files and its reason. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { asObject, asString, isObject } from "../../../common/json";

const root = join(__dirname, "..", "..", "..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const listFiles = (folder: string, pattern: RegExp): string[] =>
    readdirSync(join(root, folder)).flatMap((name) => (pattern.test(name) ? [`${folder}/${name}`] : []));

/** Fields with a default that say what a site has and where, not how it behaves. */
const DESCRIPTIVE = new Set(
    `address admins agents apps attributes backup bastion ca candidates certificates cidr cloud commander container
    containerPath data dataDir dir distribution domain environment exclude extension extraNetworks files filesystem flavour
    folder frameworks from generations groups homesDir hostNetworks hosts httpPort id jobs key keyPair knownHostsFile labels
    login min mount name names network networks package packages pools port principal privateKeyFile productions program
    project projects publicKeyFile quotas ref region releases retiredIds role roles serverGroups sessions setup
    sharedAddress slots sources stack state statusPort subnet to type update user users validations version volumeZone volumes
    weights workDir worker zone deliveries hostKeys keyPairs tarballs release tags waitFor
    clients webClients`.split(/\s+/),
);

/** The tests' own code has these names too: for its waits, its requests and other servers. */
const AMBIGUOUS = new Set([
    "access",
    "addressGroups",
    "timeoutSec",
    "failoverTimeoutSec",
    "force",
    "http",
    "mode",
    "ports",
    "quorum",
    "scope",
]);

/** Names of all fields that have a default. */
function listSettings(schema: unknown): string[] {
    if (Array.isArray(schema)) return schema.flatMap(listSettings);
    if (!isObject(schema)) return [];
    const own = Object.entries(asObject(schema["properties"])).filter(([, value]) => {
        const field = asObject(value);
        return !("properties" in field) && ("default" in field || asString(field["description"]).includes("Default: "));
    });
    return [...own.map(([name]) => name), ...Object.values(schema).flatMap(listSettings)];
}

const settings = new Set(
    listSettings(JSON.parse(read("schema/site.schema.json"))).filter((name) => !DESCRIPTIVE.has(name)),
);

/** In YAML, in TypeScript, and in the texts that either has of the other. */
function findOverrides(file: string, text = read(file)): string[] {
    const code = text.replace(/\/\*\*[^]*?\*\/|(^|\s)(\/\/|#) .*/g, "").replaceAll("\\n", "\n");
    const keys = code.matchAll(
        /(?<!(?:readonly|const|let) )\b(\w+)"?:(?:\s(?!string|number|boolean|readonly))|[."](\w+)(?:"\])? = /g,
    );
    const names = Array.from(keys, ([, key, assigned]) => key ?? assigned ?? "");
    return [...new Set(names)].filter(
        (name) => settings.has(name) && !(AMBIGUOUS.has(name) && /^tests.*\.ts$/.test(file)),
    );
}

const rows = (read("lab/internals.md").split("## Where the lab differs")[1] ?? "")
    .split(/^- /m)
    .slice(1)
    .map((item) => {
        const [names = [], places = []] = item
            .split(/^ +- (?:where|why): /m)
            .map((cell) => Array.from(cell.matchAll(/`([^`:]+)[^`]*`/g), ([, word = ""]) => word));
        return { names, places, isEverywhere: item.includes("where: all sites") };
    });

const files = [
    ...["lab", "tests/openstack", "tests/openstack-long", "examples/program"].flatMap((folder) =>
        listFiles(folder, /^Pulumi\..+\.yaml$/),
    ),
    ...readdirSync(join(root, "examples")).flatMap((name) =>
        name.includes(".") ? [] : listFiles(`examples/${name}`, /^site\.yaml$/),
    ),
    ...[
        "lab",
        "examples/components/lab",
        "tests/e2e/support",
        "tests/package/support",
        "tests/openstack/support",
    ].flatMap((folder) => listFiles(folder, /\.ts$/)),
];

test("every override of a default has its reason in lab/internals.md", () => {
    const isListed = (file: string, name: string): boolean =>
        rows.some(
            ({ names, places, isEverywhere }) =>
                names.includes(name) && (isEverywhere || places.some((place) => file.endsWith(place))),
        );
    const unlisted = files.flatMap((file) =>
        findOverrides(file).flatMap((name) => (isListed(file, name) ? [] : [`${file}: ${name}`])),
    );
    expect(unlisted).toEqual([]);
});

test.each([
    ["a.yaml", "masters: {members: [a], registryFetchTimeoutSec: 90}", "registryFetchTimeoutSec"],
    ["a.yaml", "flags:\n  quiet: true", "flags"],
    ["a.ts", 'site.masters["maxAgentPingTimeouts"] = 20;', "maxAgentPingTimeouts"],
    ["a.ts", 'add("pools:\\n  build:\\n    drainGraceSec: 5")', "drainGraceSec"],
])("an override is found in %s: %s", (file, text, name) => {
    expect(findOverrides(file, text)).toEqual([name]);
});
