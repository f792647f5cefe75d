/** `pulumi-mesos lab openstack`: a real OpenStack on this machine. */
import { importModule } from "../../common/importModule";
import { runIn, unbundledVerb } from "../unbundled";
import type { VerbDetails } from "../verb";

interface Cloud {
    readonly up: () => Promise<void>;
    readonly down: (options: { readonly wipe?: boolean }) => Promise<void>;
    readonly status: (options: { readonly json?: boolean }) => Promise<number>;
    readonly list: (clouds: readonly string[]) => Promise<void>;
    readonly delete: (cloud: string, kind: string, name: string) => Promise<void>;
    readonly empty: (clouds: readonly string[]) => Promise<void>;
    readonly kill: (service: string) => Promise<void>;
    readonly restart: (service: string) => Promise<void>;
}

const runOnCloud = (options: { readonly cwd?: string }, work: (cloud: Cloud) => Promise<unknown>): Promise<void> =>
    runIn(options, async () => work((await importModule<{ verbs: Cloud }>("lab/openstack/openstack.mjs")).verbs));

const declareVerb = (name: string, summary: string, details: Partial<VerbDetails> = {}) =>
    unbundledVerb(name, { summary, ...details });

const upVerb = (name: string, summary: string) =>
    declareVerb(name, summary, {
        description:
            "Runs an OpenStack on this machine: creates what is missing, and starts all services and the registered hosts of the hybrid site.",
    }).action((options) => runOnCloud(options, (cloud) => cloud.up()));

const downVerb = () =>
    declareVerb("down", "stop everything, and remove the registered hosts")
        .option("--wipe", "also delete databases, instances and volumes")
        .action((options) => runOnCloud(options, (cloud) => cloud.down(options)));

const statusVerb = () =>
    declareVerb("status", "show services, their memory, and problems", {
        exitStatuses: { 0: "the cloud is healthy", 1: "it has a problem, or is down" },
    })
        .option("--json", "print JSON")
        .action((options) => runOnCloud(options, (cloud) => cloud.status(options)));

const projectsVerb = (name: "list" | "empty", summary: string) =>
    declareVerb(name, summary)
        .argument("<CLOUD...>", "projects by their names in the lab's clouds.yaml, for example lab-one")
        .action((clouds, options) => runOnCloud(options, (cloud) => cloud[name](clouds)));

const deleteVerb = () =>
    declareVerb("delete", "delete one cloud resource outside of Pulumi")
        .argument("<CLOUD>", "a project by its name in the lab's clouds.yaml")
        .argument("<KIND>", "server, volume or port")
        .argument("<NAME>", "its name")
        .action((project, kind, name, options) => runOnCloud(options, (cloud) => cloud.delete(project, kind, name)));

const serviceVerb = (name: "kill" | "restart", summary: string) =>
    declareVerb(name, summary)
        .argument("<SERVICE>", "for example nova-api or keystone; status lists all")
        .action((service, options) => runOnCloud(options, (cloud) => cloud[name](service)));

export const openstackVerb = () =>
    upVerb("openstack", "run an OpenStack on this machine")
        .addCommand(upVerb("up", "the same as lab openstack without a verb"))
        .addCommand(downVerb())
        .addCommand(statusVerb())
        .addCommand(projectsVerb("list", "print the servers, ports, volumes and other contents of projects as JSON"))
        .addCommand(deleteVerb())
        .addCommand(projectsVerb("empty", "delete everything in projects, except quotas and users"))
        .addCommand(serviceVerb("kill", "end a service as a crash would"))
        .addCommand(serviceVerb("restart", "restart a service and wait until it answers"));
