/** `pulumi-mesos reboot`. */
import { openSsh } from "../../clients/ssh/ssh";
import { UsageError, UserError } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { formatNames } from "../../common/wording";
import { type OpenSite, openSite } from "../../operations/observe/connect";
import { type DeployedHost, listDeployedHosts, selectHosts } from "../../operations/reboot/hosts";
import type { RebootSettings } from "../../operations/reboot/hostSteps";
import { Rebooter } from "../../operations/reboot/rebooter";
import { type HostResult, isSuccess, RebootRun } from "../../operations/reboot/run";
import { Connections } from "../../provider/resources/connections";
import { createLiveClients } from "../../provider/rollout/liveClients";
import { hostDependencies } from "../../provider/rollout/tiers";
import { listServices } from "../../site/plan/services";
import { loadSite } from "../../stack/location";
import { SiteStack } from "../../stack/siteStack";
import type { RebootOptions } from "./verb";

function readSettings(
    names: readonly string[],
    { all, run, ifNeeded, timeout, afresh }: RebootOptions,
): RebootSettings {
    if (names.length > 0 && all) throw new UsageError("give either names or --all, not both");
    if (names.length === 0 && !all) throw new UsageError("specify the hosts to reboot: a pool, a host, or --all");
    if (run?.trim() === "") throw new UsageError("--run is empty: give a command, or leave the option out");
    if (!/^[1-9]\d{0,5}$/.test(timeout))
        throw new UsageError(`--timeout is "${timeout}": it must be a whole number of seconds, from 1 to 999999`);
    return {
        targets: [...new Set(names)].sort(),
        isAfresh: afresh === true,
        command: run,
        onlyIfNeeded: ifNeeded === true,
        timeoutSec: Number(timeout),
    };
}

/** The state has the services as they run, with the passwords for their health checks. */
async function readHosts(open: OpenSite): Promise<DeployedHost[]> {
    // An excerpt may lack most agents.
    const stack = new SiteStack(open).readOnly();
    const resources = (await stack.exportState()) === undefined ? [] : await stack.revealResources();
    const hosts = listDeployedHosts(resources, open.plan.cluster, listServices(open.declared));
    if (hosts.length > 0) return hosts;
    throw new UserError(`the stack ${open.stack} has no services on hosts\n  fix: run pulumi-mesos up first`);
}

function summarize(results: readonly HostResult[]): string {
    const lines = Array.from(
        groupBy(results, ({ result }) => result),
        ([result, group]) => `${result}: ${formatNames(group.map(({ host }) => host))}`,
    );
    if (results.some(({ result }) => result === "failed"))
        lines.push("An agent that has failed stays drained. To give up and let it take tasks again, run up --refresh.");
    if (results.some(({ result }) => result === "done before"))
        lines.push(
            "This run has resumed an earlier one. To also reboot the hosts that were already done, add --afresh.",
        );
    if (!results.every(isSuccess))
        lines.push("Run the same command again to resume: hosts that are done are left out.");
    return `\n${lines.join("\n")}\n`;
}

/** @returns the exit status */
export async function runReboot(names: readonly string[], options: RebootOptions): Promise<number> {
    const settings = readSettings(names, options);
    const open = await openSite(options);
    const site = await readHosts(open);
    const hosts = options.all ? site : selectHosts(site, names, loadSite(open).hostGroups);
    const progress = options.json ? process.stderr : process.stdout;
    const log = (host: string, line: string): void => void progress.write(`${host}: ${line}\n`);
    const printResult = ({ host, result, reason, at }: HostResult): void =>
        reason === undefined
            ? log(host, at === undefined ? result : `${result}, at ${at}`)
            : void process.stderr.write(`${reason}\n`);
    const print = (data: object, text: string): void =>
        void process.stdout.write(options.json ? `${JSON.stringify(data, undefined, 2)}\n` : text);
    const dependencies = hostDependencies(createLiveClients(openSsh, new Connections()));
    const run = new RebootRun(hosts, new Rebooter(site, dependencies, settings, log), dependencies, printResult);
    if (options.dryRun) {
        const waves = await run.planWaves();
        print({ waves }, waves.map((wave, index) => `${index + 1}. ${formatNames(wave)}\n`).join(""));
        return 0;
    }
    const results = await run.rebootAll();
    print({ hosts: results }, summarize(results));
    return results.every(isSuccess) ? 0 : 1;
}
