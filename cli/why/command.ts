/** `pulumi-mesos why`: why something does not run. */
import { exitStatusOf, formatAnswer } from "../../operations/diagnose/answer";
import { addFieldPlaces } from "../../operations/diagnose/fieldPlaces";
import { addFormerServices } from "../../operations/diagnose/formerServices";
import { addMachineStates, listSuspectHosts } from "../../operations/diagnose/machines";
import { addPoolTroubles } from "../../operations/diagnose/pools";
import { answerQuestion } from "../../operations/diagnose/question";
import { addRollback } from "../../operations/diagnose/rollback";
import { connectServers, openSite } from "../../operations/observe/connect";
import { readMachineStates } from "../../operations/observe/machines";
import { readAutoscalerStatus } from "../../operations/observe/pools/status";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { hasColors } from "../commandLine";
import { withProgressLine } from "../progressLine";
import type { WhyOptions } from "./verb";

/** @returns the exit status */
export async function showAnswer(query: string, { kind, json, ...options }: WhyOptions): Promise<number> {
    const wantedKind = kind === "agent" ? "host" : kind;
    const site = await openSite(options, query);
    if (site.plan.openstack !== undefined) Object.assign(process.env, prepareCloudVariables(site, "preview"));
    const servers = await connectServers(site);
    const answer = await withProgressLine(async () => {
        const found = await addRollback(site, servers, await answerQuestion(servers, query, wantedKind, Date.now()));
        const readState = () => Promise.resolve(site.resources);
        const states = await readMachineStates(site.plan, listSuspectHosts(found, servers), readState);
        const readPools = () => readAutoscalerStatus(site.plan, () => Promise.resolve(new Set()));
        const known = await addFormerServices(addMachineStates(found, states), site, servers.access.ssh);
        return addPoolTroubles(addFieldPlaces(known, site), site.plan, readPools);
    });
    // If Marathon or Metronome could not be read, the answer says so where it matters.
    const mastersFailure = servers.failures.get("Mesos");
    if (mastersFailure !== undefined) process.stderr.write(`continuing without Mesos: ${mastersFailure}\n`);
    process.stdout.write(`${json ? JSON.stringify(answer, undefined, 2) : formatAnswer(answer, hasColors())}\n`);
    return exitStatusOf(answer);
}
