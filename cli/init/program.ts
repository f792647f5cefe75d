/** Translates the text of a new stack file, with its comments, into a program that declares the same site from components. */
import { isMap, isScalar, isSeq, type Node, type Pair, parseDocument, type Scalar, type YAMLMap } from "yaml";
import { expandRanges } from "../../site/hostRanges";
import { siteKey } from "../../site/load";
import { PACKAGE } from "../../stack/projectFile";
import { quote, stackHeader } from "./files";

type Entry = Pair<Scalar, Node>;

/** Leaves room for the indentation. */
const WIDTH = 116;

/** A setting that is offered as a comment. Sentences begin with a capital. */
const OFFERED = /^( +)# ( *[a-z][\w-]*:( .*)?)$/;

/** The start of each section's statement. Other sections are arguments of the site. */
const components: Readonly<Record<string, string>> = {
    zookeeper: 'new mesos.ZooKeeperEnsemble("zookeeper"',
    masters: 'new mesos.MesosMasters("masters"',
    marathon: 'const marathon = new mesos.MarathonService("marathon"',
    loadBalancer: 'new mesos.LoadBalancer("balancer"',
    metronome: 'const metronome = new mesos.MetronomeService("metronome"',
};

const APP_EXAMPLE = `// Apps are files in the folders that the site's \`apps\` names, or resources such as this one:
// new mesos.MarathonApp("web", {
//   server: marathon.server,
//   definition: {
//     id: "/web",
//     cmd: "mkdir public && cd public && echo hello >index.html && exec python3 -m http.server $PORT0",
//     cpus: 0.1,
//     mem: 64,
//     healthChecks: [{protocol: "MESOS_HTTP", path: "/"}],
//   },
// });`;

const keyOf = ({ key }: Entry): string => String(key.value);
const entriesOf = (node: unknown): Entry[] => (isMap(node) ? (node as YAMLMap<Scalar, Node>).items : []);
const indent = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);
const formatKey = (key: string): string => (/^[A-Za-z_]\w*$/.test(key) ? key : quote(key));

/** A word that ends in a digit is neither a keyword nor one of the program's other names. */
const variableOf = (host: string): string =>
    /^[a-z][a-z\d]*\d$/.test(host) ? host : `host_${host.replaceAll(/\W/g, "_")}`;

function formatValue(node: unknown): string {
    if (isSeq(node)) return `[${node.items.map(formatValue).join(", ")}]`;
    if (isScalar(node)) return JSON.stringify(node.value);
    const fields = entriesOf(node).map((entry) => `${formatKey(keyOf(entry))}: ${formatValue(entry.value)}`);
    return `{${fields.join(", ")}}`;
}

/** The components take hosts in place of their names. Server ids are always written, so that they stay when a member is removed. */
function formatHosts({ value }: Entry): string[] {
    const names = isSeq(value) ? expandRanges(value.toJSON() as string[]) : entriesOf(value).map(keyOf);
    const hosts = `hosts: [${names.map(variableOf).join(", ")}],`;
    return isSeq(value) ? [hosts] : [hosts, `serverIds: ${formatValue(value)},`];
}

class Translation {
    private readonly text: string;
    private readonly lines: readonly string[];
    /** The numbers of the lines at which an offered setting begins. */
    private readonly offers = new Set<number>();
    public readonly sections: readonly Entry[];

    public constructor(stackFile: string) {
        this.lines = stackFile.split("\n").map((line, index) => {
            if (OFFERED.exec(line)?.[2]?.startsWith(" ") === false) this.offers.add(index);
            return line.replace(OFFERED, "$1$2");
        });
        this.text = this.lines.join("\n");
        this.sections = entriesOf(parseDocument(this.text).getIn(["config", siteKey]));
    }

    /** An object literal between `start` and `end`, on one line if it is short and has no comments. */
    public formatObject(start: string, entries: readonly Entry[], end: string, first: string[] = []): string[] {
        const fields = [...first, ...entries.flatMap((entry) => this.annotate(entry, this.formatField(entry)))];
        const line = `${start}{${fields.join(" ").replace(/,$/, "")}}${end}`;
        const isShort = line.length <= WIDTH && !fields.some((field) => /(^| )\/\/ |\{$/.test(field));
        return isShort ? [line] : [`${start}{`, ...indent(fields), `}${end}`];
    }

    /** The statement that creates a component from a section. */
    public formatComponent(start: string, section: Entry): readonly string[] {
        const entries = entriesOf(section.value).filter((entry) => keyOf(entry) !== "kind");
        const hosts = entries.filter((entry) => ["hosts", "members"].includes(keyOf(entry)));
        const others = entries.filter((entry) => !hosts.includes(entry));
        const first = ["site,", ...hosts.flatMap(formatHosts)];
        return this.annotate(section, this.formatObject(`${start}, `, others, ");", first));
    }

    private formatField(entry: Entry): string[] {
        const start = `${formatKey(keyOf(entry))}: `;
        const { value } = entry;
        return isMap(value) ? this.formatObject(start, entriesOf(value), ",") : [`${start}${formatValue(value)},`];
    }

    /** Adds the entry's comments to its code, and makes that a comment if the entry was one. */
    private annotate({ key, value }: Entry, code: readonly string[]): readonly string[] {
        const before = this.text.slice(0, key.range?.[0]).split("\n");
        const number = before.length - 1;
        // The comments of a line belong to its first entry.
        if (before[number]?.trim() !== "") return code;
        const start = this.lines.findLastIndex((line, index) => index < number && !/^ +#/.test(line)) + 1;
        const above = this.lines.slice(start, number).map((line) => line.replace(/^ +#/, "//"));
        const last = isMap(value) && value.flow !== true ? key : value;
        const remark = /^:? +#(.*)/.exec(this.text.slice(last?.range?.[1]))?.[1];
        const lines = code.map((line, index) => (index === 0 && remark !== undefined ? `${line} //${remark}` : line));
        return [...above, ...(this.offers.has(number) ? lines.map((line) => `// ${line}`) : lines)];
    }
}

function startHost(host: Entry): string {
    const type = isMap(host.value) && host.value.get("kind") === "openstack" ? "OpenStackHost" : "BareMetalHost";
    return `const ${variableOf(keyOf(host))} = new mesos.${type}(${quote(keyOf(host))}`;
}

/** @param stackFile as `init` writes it: without ranges under `hosts` */
export function renderProgram(name: string, stackFile: string): string {
    const source = new Translation(stackFile);
    const { sections } = source;
    const listEntries = (key: string): Entry[] => entriesOf(sections.find((one) => keyOf(one) === key)?.value);
    const listComponents = (...keys: readonly string[]): string[] =>
        sections
            .filter((section) => keys.includes(keyOf(section)))
            .flatMap((section) => source.formatComponent(components[keyOf(section)] ?? "", section));
    const settings = sections.filter((one) => ![...Object.keys(components), "hosts", "pools"].includes(keyOf(one)));
    const notes = stackFile.replace(stackHeader, "").match(/^#.*/gm) ?? [];
    const paragraphs = [
        [
            `// Every stack of this project deploys this site. See ${PACKAGE}/docs/programs.md.`,
            ...notes.map((note) => note.replace("#", "//")),
            'import * as mesos from "pulumi-mesos";',
        ],
        source.formatObject(`const site = new mesos.ComponentSite(${quote(name)}, `, settings, ");"),
        listEntries("hosts").flatMap((host) => source.formatComponent(startHost(host), host)),
        listComponents("zookeeper", "masters"),
        listEntries("pools").flatMap((pool) =>
            source.formatComponent(`new mesos.AgentPool(${quote(keyOf(pool))}`, pool),
        ),
        listComponents("marathon", "loadBalancer", "metronome"),
        listComponents("marathon").length === 0 ? [] : [APP_EXAMPLE],
        ["export const {cluster, endpoints, operator, authorities, frameworks, workloads} = site.outputs;"],
    ];
    return paragraphs.flatMap((lines) => (lines.length === 0 ? [] : `${lines.join("\n")}\n`)).join("\n");
}
