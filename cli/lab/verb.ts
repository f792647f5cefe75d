/** `pulumi-mesos lab`: a whole site on this machine. */
import { InvalidArgumentError, Option } from "@commander-js/extra-typings";
import { importModule } from "../../common/importModule";
import { runIn, unbundledVerb } from "../unbundled";
import { hostVerb } from "./hostVerb";
import { openstackVerb } from "./openstackVerb";

interface Lab {
    readonly up: (options: { readonly bare?: boolean; readonly example?: readonly string[] }) => Promise<number>;
    readonly status: (options: { readonly json?: boolean }) => Promise<number>;
    readonly down: (options: { readonly all?: boolean }) => Promise<number>;
}

const importLab = async (): Promise<Lab> => (await importModule<{ verbs: Lab }>("lab/lab.mjs")).verbs;

/** The folders of examples/. */
export const EXAMPLES = [
    "services",
    "production",
    "validation",
    "pythia",
    "builds",
    "release",
    "analysis",
    "dds",
    "monitoring",
    "components",
    "program",
    "yaml",
];

const exampleOption = () =>
    new Option("--example <NAME>", `also run an example; may be repeated: ${EXAMPLES.join(", ")}`).argParser(
        (name, earlier: string[] | undefined) => {
            if (!EXAMPLES.includes(name)) throw new InvalidArgumentError(`There are ${EXAMPLES.join(", ")}.`);
            return [...(earlier ?? []), name];
        },
    );

const upVerb = (name: string, summary: string) =>
    unbundledVerb(name, {
        summary,
        description:
            "Runs a whole site on this machine: creates what is missing, runs pulumi up and shows the status. A new lab runs a web app, a scheduled job and a Monte Carlo production.",
        exitStatuses: { 0: "the site is healthy", 1: "a step has failed, or the site has a problem" },
    })
        .option("--bare", "start a new lab without work: only ZooKeeper, masters and agents")
        .addOption(exampleOption())
        .action((options) => runIn(options, async () => (await importLab()).up(options)));

const statusVerb = () =>
    unbundledVerb("status", {
        summary: "show the status of the lab's site",
        exitStatuses: { 0: "the site is healthy", 1: "it has a problem, or is not up" },
    })
        .option("--json", "print JSON")
        .action((options) => runIn(options, async () => (await importLab()).status(options)));

const downVerb = () =>
    unbundledVerb("down", { summary: "remove the site and its hosts" })
        .option("--all", "also remove the caches")
        .action((options) => runIn(options, async () => (await importLab()).down(options)));

export const labVerb = () =>
    upVerb("lab", "run a whole site on this machine; also: lab status, down, host, openstack")
        .addCommand(upVerb("up", "the same as lab without a verb"))
        .addCommand(statusVerb())
        .addCommand(downVerb())
        .addCommand(hostVerb())
        .addCommand(openstackVerb());
