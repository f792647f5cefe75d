/** Brings the data of a campaign, the build store or a notebook to the host that its work moves to. Nothing starts empty where data existed. */
import type { Ssh } from "../../clients/ssh/ssh";
import { noteChange } from "../../common/changeTracker";
import { adviseConsent } from "../../common/consent";
import { firstLine, HostUnreachableError, UserError } from "../../common/errors";
import { asNumber, UNKNOWN } from "../../common/json";
import { askTwice } from "../../common/lookup";
import { isRunFor } from "../../common/runContext";
import { formatCount, formatDuration, formatMiB } from "../../common/wording";
import { findMachineData, hasConsent } from "../gate/consent";
import { adviseOnData, formatDataLoss, nameData } from "../gate/machineData";
import { type Contents, type DataHost, Directory, findLastSave } from "../host/workData";
import type { Properties } from "../wire";
import { type MarathonDependencies, parseServer } from "./marathonServer";
import type { Context, ResourceType, State } from "./resource";

/** As `WorkDataArgs`. */
interface Inputs {
    readonly cluster: string;
    readonly name: string;
    readonly place: DataHost;
    readonly instance?: string;
    readonly path: string;
    readonly endsWithMachine?: boolean;
    readonly deployed?: DataHost;
    readonly mayBeDeployed?: boolean;
    readonly service?: { readonly unit: string; readonly user: string };
    readonly app?: string;
    readonly marathon?: Properties;
    readonly backup?: string;
    readonly witnesses?: readonly DataHost[];
}

type Dependencies = Pick<MarathonDependencies, "connectMarathon"> & { readonly ssh: Ssh };

const STOP_SEC = 600;

/** The apps that this run has stopped for a move. Their own update starts them again. */
export const movingApps = new Set<string>();

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;

/** A restore decides by itself which data comes back. */
const isRestoring = (): boolean => isRunFor("repair") || isRunFor("adopt");

const describeContents = ({ files, bytes }: Contents): string =>
    `${formatCount(files, "file")}, ${formatMiB(bytes / 2 ** 20)}`;

const describeDate = (dateMs: number): string =>
    `${new Date(dateMs).toISOString().slice(0, 16).replace("T", " ")} UTC, ${formatDuration(Math.max(0, Date.now() - dateMs) / 1000)} ago`;

/** Work that has never been deployed has no data. */
const mayHaveData = ({ deployed, mayBeDeployed }: Inputs): boolean => deployed !== undefined || mayBeDeployed === true;

/**
 * A program that has read the state knows whether the machine stays, and has asked for the consent. In any other run, this resource is
 * the last that knows of the data, and the machine cannot be deleted before it.
 */
function admitDeletion(inputs: Inputs): void {
    const { cluster, name, place, path, endsWithMachine } = inputs;
    if (endsWithMachine !== true || isRestoring() || findMachineData(cluster) !== undefined) return;
    const data = { name, host: place.host, path };
    if (!hasConsent(inputs, "data", nameData(data)))
        throw new UserError(
            `${formatDataLoss(data)}, if the machine is removed too\n  fix: ${adviseOnData(cluster, [data])}`,
        );
}

/** One arrival of the data on its host. */
class Move {
    private readonly target: Directory;
    private readonly source: Directory;

    /** @param origin where the data was; the same host if that has lost it */
    public constructor(
        private readonly dependencies: Dependencies,
        private readonly inputs: Inputs,
        private readonly origin: { readonly place: DataHost; readonly path: string },
        private readonly context: Context,
    ) {
        this.target = new Directory(dependencies.ssh, inputs.place, inputs.path);
        this.source = new Directory(dependencies.ssh, origin.place, origin.path);
    }

    private get thing(): string {
        return `${this.inputs.name}@${this.inputs.place.host}`;
    }

    private get mayStartEmpty(): boolean {
        return hasConsent(this.inputs, "empty", this.thing);
    }

    private warn(message: string): void {
        this.context.log("warning", `${this.inputs.name}: ${message}`, { kind: "lostWork" });
    }

    private get isMoving(): boolean {
        return this.origin.place.host !== this.inputs.place.host;
    }

    /** Without a snapshot. On another host than that of its last run, they may be of any age. @throws {UserError} without a consent */
    private allowOwnFiles(loss: string): void {
        const { cluster, name, place, path } = this.inputs;
        if (this.isMoving && !this.mayStartEmpty)
            throw new UserError(
                `${name}: the files in ${path} on ${place.host} may be outdated: ${loss}, and there is no snapshot\n` +
                    `  fix: bring the host back; to continue with these files, ${adviseConsent(cluster, "empty", this.thing)}`,
            );
        this.warn(`${loss}, so it continues with the files that ${place.host} has`);
    }

    private async continuesSeries(): Promise<boolean> {
        const { backup } = this.inputs;
        return backup !== undefined && (await this.target.continuesSeries(backup));
    }

    /** @returns why the former host cannot give the data; undefined if it can */
    private async findLoss(): Promise<string | undefined> {
        const { host } = this.origin.place;
        if (host === this.inputs.place.host) return `${host} has lost ${this.inputs.path}`;
        try {
            return (await askTwice(this.source.survey)).hasFiles
                ? undefined
                : `${host} has no files in ${this.origin.path}`;
        } catch (error) {
            if (error instanceof HostUnreachableError) return `${host} does not answer`;
            throw error;
        }
    }

    /** @throws {UserError} without a consent */
    private allowEmpty(loss: string): void {
        const { cluster, name, place, instance } = this.inputs;
        // The machine's replacement has had its own checks, and cannot be undone.
        const isReplaced = instance !== undefined && !this.isMoving;
        if (!this.mayStartEmpty && !isReplaced)
            throw new UserError(
                `${name} would start empty on ${place.host}: ${loss}, and there is no snapshot\n` +
                    `  fix: bring the host back; to start anew, or with files that you put into ${this.inputs.path} on ${place.host}, ${adviseConsent(cluster, "empty", this.thing)}`,
            );
        this.warn(`it starts empty on ${place.host}, because ${loss}`);
    }

    public async preview(): Promise<void> {
        const { name, place, backup, witnesses = [] } = this.inputs;
        const { host } = this.origin.place;
        const isKnown = !JSON.stringify([place, this.inputs.instance]).includes(UNKNOWN);
        const hasFiles = isKnown && (await this.target.survey().catch(() => undefined))?.hasFiles === true;
        const loss = isKnown || host !== place.host ? await this.findLoss() : `${host} is replaced`;
        if (loss === undefined) {
            const size = describeContents(await this.source.measure());
            this.context.log(
                "warning",
                `${name}: it is stopped while its data (${size}) is copied from ${host} to ${place.host}`,
            );
            return;
        }
        if (hasFiles && !this.isMoving && (await this.continuesSeries().catch(() => false))) return;
        if (backup !== undefined) {
            const dateMs = await findLastSave(this.dependencies.ssh, witnesses, { name: backup, host });
            const snapshot =
                dateMs === undefined ? "its last snapshot, if there is one" : `its snapshot of ${describeDate(dateMs)}`;
            const choice = hasFiles ? `. If the files on ${place.host} are newer, up asks you to choose` : "";
            this.warn(`${loss}, so ${place.host} gets ${snapshot}; any later changes are lost${choice}`);
        } else if (hasFiles) this.allowOwnFiles(loss);
        else this.allowEmpty(loss);
    }

    private async scaleApp(instances: number): Promise<void> {
        const { app, marathon } = this.inputs;
        if (app === undefined || marathon === undefined) return;
        const { client, watch } = this.dependencies.connectMarathon(parseServer(marathon));
        const status = await client.getDetailedStatus("app", app);
        if (status === undefined || status.instances === instances) return;
        movingApps.add(app);
        const own = new Set(status.deployments);
        const accepted = await client.startDeployment(
            `scaling ${app}`,
            "PUT",
            `/v2/apps${app}`,
            { instances },
            { own },
        );
        await watch.waitUntilGone(accepted.deploymentId, STOP_SEC);
    }

    private async resume(directory: Directory): Promise<void> {
        const { service } = this.inputs;
        await (service === undefined ? this.scaleApp(1) : directory.startUnit(service.unit));
    }

    private async copy(): Promise<void> {
        const { name, service, place, backup } = this.inputs;
        const { source, target } = this;
        this.context.log("info", `${name}: stopping it on ${source.place.host}, and copying its data to ${place.host}`);
        // A stop that fails may have taken effect, and the restart may fail too. The next run must know that, also after a revert.
        noteChange();
        try {
            await (service === undefined ? this.scaleApp(0) : source.stopUnit(service.unit));
            const former = (await source.isSameAs(target)) ? "" : await source.copyTo(target, service?.user);
            if (former !== "")
                this.context.log("warning", `${name}: the files that ${place.host} had are in ${former}`);
            if (backup !== undefined) await target.takeOverSeries(backup, source.place.host);
        } catch (error) {
            await this.resume(source).catch(() => undefined);
            throw error;
        }
    }

    /** @returns whether there is a snapshot */
    private async restore(backup: string, loss: string): Promise<boolean> {
        const { cluster, name, place, path } = this.inputs;
        this.context.log("info", `${name}: restoring its last snapshot on ${place.host}`);
        const arrival = await this.target.restoreLatest(backup);
        if (arrival === null) return false;
        const { id, dateMs, former = "", newerFiles, isRestored } = arrival;
        if (isRestored === true) {
            this.warn(`${loss}, so it continues with the files that were restored on ${place.host}`);
            return true;
        }
        const snapshot = `the snapshot ${id} of ${describeDate(dateMs)}`;
        if (newerFiles === undefined) {
            this.warn(
                `${loss}, so ${place.host} has received ${snapshot}${former && `; its former files are in ${former}`}`,
            );
            return true;
        }
        if (!hasConsent({ cluster }, "empty", this.thing))
            throw new UserError(
                `${name}: ${path} on ${place.host} has ${formatCount(newerFiles, "file")} newer than ${snapshot}\n` +
                    `  fix: to replace them, run pulumi-mesos restore --data ${backup} --replace ${backup}@${place.host}; to continue with them, ${adviseConsent(cluster, "empty", this.thing)}`,
            );
        await this.target.takeOverSeries(backup, this.origin.place.host);
        return true;
    }

    private async bringData(): Promise<void> {
        const { backup } = this.inputs;
        const { hasFiles } = await this.target.survey();
        const loss = await this.findLoss();
        if (loss === undefined) await this.copy();
        // A data volume has outlasted its machine.
        else if (hasFiles && !this.isMoving && (await this.continuesSeries())) return;
        else if (backup === undefined || !(await this.restore(backup, loss))) {
            if (hasFiles) this.allowOwnFiles(loss);
            else this.allowEmpty(loss);
            return;
        }
        if (backup !== undefined) await this.claimSeries(backup);
    }

    private async claimSeries(backup: string): Promise<void> {
        await this.target.claimSeries(backup).catch((error: unknown) => {
            this.context.log(
                "warning",
                `this move will not be recorded in the backup store until the next backup: ${firstLine(error)}`,
            );
        });
    }

    /** A killed or failed move may have stopped the work, and given its backups to a host on which it has never run. */
    public async takeBack(): Promise<void> {
        const { backup, place } = this.inputs;
        if (backup !== undefined && (await this.target.survey()).hasFiles && !(await this.continuesSeries())) {
            await this.target.takeOverSeries(backup, place.host);
            await this.claimSeries(backup);
        }
        await this.resume(this.target);
    }

    public async apply(): Promise<void> {
        await this.bringData();
        const { deployed, place } = this.inputs;
        if (!this.isMoving) return;
        // A move that is taken back before its service has followed: no other resource changes then.
        if (deployed?.host === place.host) await this.resume(this.target);
        // An instance that waits for the dead host would stay ahead of the new one in Marathon's queue, and block the update.
        else await this.scaleApp(0);
    }
}

export function workDataType(dependencies: Dependencies): ResourceType {
    const hasMoved = (before: Inputs, after: Inputs): boolean => before.place.host !== after.place.host;
    /** Another `path` on the same host has always meant a new start. */
    const isLost = (before: Inputs, after: Inputs, { outputs }: Context): boolean =>
        mayHaveData(after) &&
        before.path === after.path &&
        (outputs?.["isLost"] === true || before.instance !== after.instance);

    async function arrive(
        inputs: Inputs,
        origin: Pick<Inputs, "place" | "path">,
        isPreview: boolean,
        context: Context,
    ): Promise<void> {
        if (isRestoring()) return;
        const move = new Move(dependencies, inputs, origin, context);
        await (isPreview ? move.preview() : move.apply());
    }

    const createState = (id: string, generation: number): State => ({ id, outputs: { generation } });

    return {
        check: () => [],

        diff(previous, properties, context) {
            const [before, after] = [parseInputs(previous), parseInputs(properties)];
            if (hasMoved(before, after)) return { changes: [{ path: ["place", "host"], kind: "update" }] };
            return { changes: isLost(before, after, context) ? [{ path: ["generation"], kind: "update" }] : [] };
        },

        async create(properties, isPreview, context) {
            const inputs = parseInputs(properties);
            const { deployed, place, path } = inputs;
            // The state is from a version up to 1.3.
            const isMoving = deployed !== undefined && deployed.host !== place.host;
            if (isMoving) await arrive(inputs, { place: deployed, path }, isPreview, context);
            return createState(inputs.name, isMoving ? 2 : 1);
        },

        async update(id, previous, properties, isPreview, context) {
            const [before, inputs] = [parseInputs(previous), parseInputs(properties)];
            const generation = asNumber(context.outputs?.["generation"]);
            const isDue = mayHaveData(inputs) && (hasMoved(before, inputs) || isLost(before, inputs, context));
            if (!isDue) {
                const isTakenBack = context.isIncomplete === true && inputs.deployed?.host === inputs.place.host;
                if (isTakenBack && !isPreview && inputs.place.offline !== true && !isRestoring())
                    await new Move(dependencies, inputs, inputs, context).takeBack();
                return createState(id, generation);
            }
            const place = inputs.deployed?.host === before.place.host ? inputs.deployed : before.place;
            await arrive(inputs, { place, path: before.path }, isPreview, context);
            return createState(id, generation + 1);
        },

        async read(id, properties, outputs) {
            const { place, path } = parseInputs(properties);
            // The host's services report that it cannot be read.
            const found = await new Directory(dependencies.ssh, place, path).survey().catch(() => undefined);
            return {
                id,
                inputs: properties,
                outputs: found?.exists === false ? { ...outputs, isLost: true } : outputs,
            };
        },

        delete: (_id, properties) => Promise.resolve(parseInputs(properties)).then(admitDeletion),
    };
}
