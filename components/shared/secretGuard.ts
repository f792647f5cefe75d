/** Refuses a run on a site that another stack has deployed, or whose state was lost, before it changes any host. */
import * as pulumi from "@pulumi/pulumi";
import { confirms } from "../../common/consent";
import { isRunFor } from "../../common/runContext";
import type { CheckSecretsResult } from "../../provider/functions/checkSecrets";
import { fillSecrets, type HostSpec } from "../../site";
import { isExampleAddress } from "../../site/checks/placeholders";
import { localName } from "../../site/deployed/place";
import { CERTIFICATES, GENERATED_SECRETS, listRecordedServices } from "../../site/deployed/resources";
import { privateKeySecret } from "../../site/plan/certificates";
import { hasPlaceholder } from "../../site/unknownValues";
import { readAdoptedCertificates } from "./certificates";
import type { GuardedRun, PlannedRun, RunCheck } from "./guard";
import { exportOwnState, hasEngine, readOwnResources } from "./ownState";
import { findScope, selectResources } from "./scope";

/** Has the form of a generated secret, and is on no host. */
const NEW_SECRET = "aSecretThatThisRunWouldGenerate0";

/** The members of the quorums that the state lacks, as far as they can be asked before the run has created any machine. */
function listNewServers({ plan, recorded }: PlannedRun): HostSpec[] {
    const deployed = new Set(listRecordedServices(recorded).map(({ service }) => service.kind));
    const machines = new Set(plan.instances.map(({ host }) => host));
    return [...plan.zookeeper.members, ...plan.masters.members].filter(
        ({ service, host, connection }) =>
            !deployed.has(service.kind) &&
            !machines.has(host) &&
            !machines.has(connection.jump?.host ?? "") &&
            !isExampleAddress(connection.address) &&
            !hasPlaceholder(JSON.stringify(connection)),
    );
}

/**
 * The secrets that earlier runs have generated, and the servers' private keys, which are ZooKeeper's only secrets.
 *
 * @returns the values by name; undefined if the state cannot be decrypted
 */
function readGenerated({ recorded, owner }: GuardedRun): Map<string, string> | undefined {
    const hasSecrets = GENERATED_SECRETS.list(recorded).length + CERTIFICATES.list(recorded).length > 0;
    const state = hasSecrets ? exportOwnState("--show-secrets") : [];
    if (state instanceof Error) return undefined;
    const scope = findScope(owner);
    const values = new Map<string, string>();
    const own = selectResources(scope, state);
    for (const { resource, outputs } of GENERATED_SECRETS.list(own))
        values.set(localName(resource), outputs.value ?? "");
    for (const { resource, outputs } of CERTIFICATES.list(own))
        values.set(privateKeySecret(localName(resource)), outputs.key ?? "");
    for (const [server, adopted] of Object.entries(readAdoptedCertificates(scope?.name)))
        values.set(privateKeySecret(server), adopted.key);
    return values;
}

function fillFiles({ files }: HostSpec, readSecret: (name: string) => string): HostSpec["files"] {
    return Object.fromEntries(
        Object.entries(files).map(([path, file]) => {
            const names = [...file.secrets, ...(file.values ?? [])];
            const values = Object.fromEntries(names.map((name) => [name, readSecret(name)]));
            return [path, { ...file, content: fillSecrets(file.content, values) }];
        }),
    );
}

async function checkServers(run: GuardedRun): Promise<void> {
    const { plan, secrets: given, owner } = run;
    const members = listNewServers(run);
    const isGivenUnknown = plan.secrets.some(({ name }) => given.value(name) && given.text(name) === undefined);
    const generated = members.length === 0 || isGivenUnknown ? undefined : readGenerated(run);
    if (generated === undefined) return;
    const readSecret = (name: string): string => given.text(name) ?? generated.get(name) ?? NEW_SECRET;
    const servers = members.map((spec) => ({ ...spec, cluster: plan.cluster, files: fillFiles(spec, readSecret) }));
    const { refusal } = (await pulumi.runtime.invoke(
        "mesos:index:checkSecrets",
        { servers: JSON.stringify(servers) },
        { parent: owner },
    )) as CheckSecretsResult;
    if (refusal !== undefined) throw new pulumi.RunError(refusal);
}

export function guardSecrets(run: GuardedRun): RunCheck | undefined {
    const isSkipped = isRunFor("repair") || confirms(run.plan, "secrets", "cluster");
    if (!hasEngine() || isSkipped || readOwnResources() instanceof Error) return undefined;
    return () => checkServers(run);
}
