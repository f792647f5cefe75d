/** The consents of this run. A deletion gets only the inputs of the last run, so the program's check leaves its verdict here. */
import { formatVolume, type PersistentVolume } from "../../clients/mesos/volumes";
import { consentTo, type Effect, readRunConsents } from "../../common/consent";
import { UserError } from "../../common/errors";
import { readRunContext } from "../../common/runContext";
import type { MachineData } from "../../site/change/machineData";
import { adviseOnLosses, formatRefusal, type VolumeLoss } from "../../site/change/volumes/losses";

interface Verdict {
    /** Those of the declaration. @default - none */
    readonly consents?: readonly string[];
    /** Apps and pods that declare volumes, but have none on any agent. */
    readonly emptyApps: readonly string[];
    /** @default - unknown, because the program cannot read the state */
    readonly machineData?: readonly MachineData[];
}

/** By cluster; that of the site without a name under `undefined`. Empty in a `destroy`, and for programs without a site. */
const verdicts = new Map<string | undefined, Verdict | undefined>();

const findVerdict = (cluster: string): Verdict | undefined => verdicts.get(cluster) ?? verdicts.get(undefined);

export function setVerdict(given: Verdict | undefined, cluster?: string): void {
    verdicts.set(cluster, given);
}

interface ClusterMember {
    readonly cluster: string;
}

/** Whether this run has exactly this consent. The state never records one, so it cannot outlast its declaration. */
export const hasConsent = ({ cluster }: ClusterMember, effect: Effect, thing: string): boolean =>
    [...readRunConsents(), ...(findVerdict(cluster)?.consents ?? [])].includes(consentTo(cluster, effect, thing));

/** Members of elastic pools whose machines the cloud has lost, or has in a zone that is down. */
const givenUp = new Set<string>();

export const giveUpHost = (cluster: string, host: string): void => void givenUp.add(`${cluster} ${host}`);

/** Whether a host that is out of reach may be removed without a consent, because it is disposable. */
export const isGivenUp = (cluster: string, host: string): boolean =>
    givenUp.has(`${cluster} ${host}`) || readRunContext().resize?.lost?.includes(host) === true;

/** For a resource that is being deleted. @param recorded its inputs of the last run */
export const allowsRemoval = (recorded: ClusterMember, effect: Effect, thing: string): boolean =>
    hasConsent(recorded, effect, thing) || (effect === "forget" && isGivenUp(recorded.cluster, thing));

/** @returns undefined in a `destroy`, and if the program cannot read the state */
export const findMachineData = (cluster: string): readonly MachineData[] | undefined =>
    findVerdict(cluster)?.machineData;

export const isEmptyApp = (id: string, cluster: string): boolean =>
    findVerdict(cluster)?.emptyApps.includes(id) === true;

/** For an app or pod that names no cluster. It may be in any site of the program, so the consent of any cluster counts. */
export function allowsRemovalAnywhere(id: string): boolean {
    const found = [...verdicts.values()].filter((verdict) => verdict !== undefined);
    if (found.some(({ emptyApps }) => emptyApps.includes(id))) return true;
    return [...readRunConsents(), ...found.flatMap(({ consents = [] }) => consents)].some((consent) =>
        consent.endsWith(consentTo("", "volumes", id)),
    );
}

export class VolumeLossError extends UserError {
    public constructor(
        public readonly loss: VolumeLoss,
        cluster: string,
    ) {
        super(formatRefusal([loss], adviseOnLosses(cluster, [loss])));
    }
}

/** The refusal of a single step, for what the program's check cannot foresee. @returns undefined without volumes */
export function refuseLoss(
    cause: string,
    volumes: readonly PersistentVolume[],
    cluster: string,
    owner: string,
): VolumeLossError | undefined {
    if (volumes.length === 0) return undefined;
    return new VolumeLossError({ cause, owner, volumes: volumes.map(formatVolume) }, cluster);
}
