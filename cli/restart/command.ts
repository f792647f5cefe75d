/** `pulumi-mesos restart`: new instances of an app or pod. */
import { DeploymentWatch } from "../../clients/marathon/deploymentWatch";
import { UsageError } from "../../common/errors";
import { formatCount } from "../../common/wording";
import { connectServers, openSite } from "../../operations/observe/connect";
import { findWorkToChange } from "../../operations/observe/listTargets";
import { restartInstances, type RestartResult } from "../../operations/work/restart";
import type { RestartOptions } from "./verb";

function parseTimeout(text: string): number {
    if (!/^[1-9]\d{0,5}$/.test(text)) throw new UsageError(`--timeout is "${text}": 1 to 999999 seconds are allowed`);
    return Number(text);
}

function formatResult(id: string, result: RestartResult): string {
    if (result.state === "restarted")
        return result.instances === 0
            ? `${id} has no instance to restart`
            : `${id} is restarted: ${formatCount(result.instances, "new instance")}`;
    const verdict = result.state === "refused" ? "was not restarted" : "has not finished its restart";
    return `${id} ${verdict}: ${result.reason}\n  fix: ${result.fix}`;
}

/** @returns the exit status */
export async function restartNow(name: string, { timeout, json, ...options }: RestartOptions): Promise<number> {
    const givenSec = timeout === undefined ? undefined : parseTimeout(timeout);
    const site = await openSite(options);
    const config = site.site.marathon;
    const servers = config && (await connectServers(site));
    const client = servers?.withPatience().marathon;
    if (config === undefined || servers === undefined || client === undefined)
        throw new UsageError(`the site has no Marathon, so there is no app "${name}"`);
    const { kind, name: id } = await findWorkToChange(servers, name, ["app", "pod"]);
    const result = await restartInstances({
        client,
        watch: new DeploymentWatch(client),
        kind,
        id,
        timeoutSec: givenSec ?? config.timeoutSec,
        log: (line) => void process.stderr.write(`${line}\n`),
    });
    const text = json
        ? JSON.stringify({ version: 1, kind, name: id, ...result }, undefined, 2)
        : formatResult(id, result);
    process.stdout.write(`${text}\n`);
    return result.state === "restarted" ? 0 : 1;
}
