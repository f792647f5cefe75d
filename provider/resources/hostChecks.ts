/** Changes of a service on a host that are refused, whatever the state of the cluster. */
import { type Issue, makeIssue } from "../../common/issue";
import { UNKNOWN } from "../../common/json";
import { isRunFor } from "../../common/runContext";
import { classifyAgentUpdate } from "../../site/change/agentChange";
import { checkAuthenticationStep } from "../../site/change/authenticationChange";
import { describeFlavourChange } from "../../site/change/flavourChange";
import { checkMasterChange } from "../../site/change/masterChange";
import { checkMountMove, checkMoves } from "../../site/change/placeChange";
import { readFlags } from "../../site/change/plannedFlags";
import { checkSchedulerChange } from "../../site/change/schedulerChange";
import { checkSecretsTogether } from "../../site/change/secretChange";
import { checkTlsStep, mesosLadder, zookeeperLadder } from "../../site/change/tlsChange";
import { checkVersionChange } from "../../site/change/versionChange";
import { checkZooKeeperChange } from "../../site/change/zookeeperChange";
import { agentPaths } from "../../site/plan/paths";
import { applyConsents } from "../gate/waivers";
import type { HostConfigInputs } from "../host/config";

/** A new zone means a new machine, which must never happen by accident. */
function checkZone(before: HostConfigInputs, after: HostConfigInputs): Issue[] {
    const [from, to] = [before.machine?.zone, after.machine?.zone];
    if (from === undefined || to === undefined || from === to) return [];
    return [
        makeIssue(
            "ZONE_MOVES",
            `hosts, zone of ${after.host}`,
            `the machine would move from ${from} to ${to}, which means a new machine there`,
            {
                value: to,
                allowed: from,
                fix: "give new hosts their own list of zones, under the number of the first new host: zone: { 1: [...], N: [...] }",
            },
        ),
    ];
}

const readAddress = ({ host, service, files }: HostConfigInputs): string | undefined =>
    service.kind === "mesosAgent"
        ? readFlags(files, agentPaths.env)["ip"]
        : service.members.find(({ name }) => name === host)?.address;

/** A preview does not know a new volume, but it knows the file that makes the units wait for it. */
function readMount({ volume, files }: HostConfigInputs): string | undefined {
    const dropIn = Object.keys(files).find((path) => path.endsWith("/data-volume.conf")) ?? "";
    return volume?.mount ?? readFlags(files, dropIn)["RequiresMountsFor"];
}

/** OpenStack changes ports and volumes of a running machine without regard to its services. */
function checkRunningMachine(before: HostConfigInputs, after: HostConfigInputs): Issue[] {
    if (before.machine === undefined || before.machine.instance !== after.machine?.instance) return [];
    const issues = checkMountMove({ ...before, mount: readMount(before) }, { ...after, mount: readMount(after) });
    const [from, to] = [readAddress(before), readAddress(after)];
    if (from !== undefined && to !== undefined && from !== to)
        issues.push(
            makeIssue(
                "ADDRESS_MOVES",
                `hosts.${after.host}.address`,
                "the machine would lose its address while its services run, before they can be drained or stopped",
                {
                    value: to,
                    allowed: from,
                    fix: "replace the host by one with a new name",
                },
            ),
        );
    return issues;
}

const needsDrain = (before: HostConfigInputs, after: HostConfigInputs): boolean =>
    !["none", "inPlace"].includes(classifyAgentUpdate(before, after).kind);

/** Changes of a service that must not be made. */
function checkServiceChange(before: HostConfigInputs, after: HostConfigInputs): Issue[] {
    const [old, service] = [before.service, after.service];

    if (service.kind === "zookeeper" && old.kind === "zookeeper") {
        // A single member has nobody to connect to.
        const isSingle = old.members.length === 1 || service.members.length === 1;
        const tls = isSingle ? [] : checkTlsStep(zookeeperLadder, old.tlsMode, service.tlsMode);
        return [...tls, ...checkZooKeeperChange(old.members, service.members)];
    }
    if (service.kind === "mesosMaster" && old.kind === "mesosMaster")
        return [
            ...checkTlsStep(mesosLadder, old.tlsMode, service.tlsMode),
            ...checkAuthenticationStep(old, before.files, after.files),
            ...checkMasterChange(old, service),
        ];
    if (service.kind === "mesosAgent" && old.kind === "mesosAgent")
        return [
            ...checkTlsStep(mesosLadder, old.tlsMode, service.tlsMode),
            ...checkSecretsTogether(before.files, after.files, needsDrain(before, after)),
        ];
    if ("frameworkName" in service && "frameworkName" in old) return checkSchedulerChange(old, service);
    return [];
}

/** Refusals that ask for several runs. A host that was down during those runs has to take all steps at once. */
const STEP_CODES: readonly string[] = ["SECRETS_TOGETHER", "TLS_STEP", "VERSION_MIXED"];

/** A restore starts a quorum that is down already, and whose members may have new addresses. */
const isRestoredMove = ({ code, path }: Issue): boolean =>
    isRunFor("repair") && code === "MOVE_OUTAGE" && /^(zookeeper|hosts\..*)$/.test(path);

export function checkChange(before: HostConfigInputs, after: HostConfigInputs): Issue[] {
    const applies = ({ code }: Issue): boolean => before.isBehind !== true || !STEP_CODES.includes(code);
    // The other flavour has its programs elsewhere, so its unit cannot change in a run of its own.
    const mayMix = describeFlavourChange(before, after) !== undefined;
    const keepRefused = (found: readonly Issue[]): Issue[] => applyConsents(found.filter(applies), after);
    const issues = keepRefused([
        ...checkZone(before, after),
        ...checkVersionChange(before, after, mayMix, UNKNOWN),
        ...checkRunningMachine(before, after),
        ...checkMoves(before, after).filter((issue) => !isRestoredMove(issue)),
    ]);
    return issues.length > 0 ? issues : keepRefused(checkServiceChange(before, after));
}
