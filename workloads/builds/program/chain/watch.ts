/** Keeps the ledger in step with ZooKeeper, the deliveries and the campaigns, and holds the chain while the ledger may lack something. */
import { join } from "node:path";
import type { Delivered } from "../../../../clients/releases/types";
import { abbreviateList } from "../../../../common/wording";
import { messageOf } from "../../../../programs/service/process";
import { reserveRevisions } from "../publish";
import type { StoreConfig } from "../settings";
import type { Outcome } from "./decisions";
import type { Ledger } from "./ledger";
import { createEntry } from "./ledgerFiles";
import { type DeliveryReport, keyFileOf, listParts, type Part, PartClient, partId, type PartsConfig } from "./parts";
import type { LedgerReplica } from "./replica";

const HELD = "all releases are on hold, because";
/** These formats take only released runs. */
const PACKAGES = ["rpm", "deb"];

export class ChainWatcher {
    /** By delivery. One that does not answer has none. */
    public reports: ReadonlyMap<string, DeliveryReport> = new Map();
    private partsTroubles: readonly string[] = [];
    private replicaError: string | undefined;
    /** Undefined while the list of productions cannot be read. */
    private parts: readonly Part[] | undefined;
    private partsError = "";
    /** The deliveries whose packages this process has seen. */
    private readonly surveyed = new Set<string>();

    /** Only reads. @param replica without it, no decision is confirmed */
    public constructor(
        private readonly ledger: Ledger,
        private readonly replica: LedgerReplica | undefined,
        private readonly config: PartsConfig & Pick<StoreConfig, "dir">,
    ) {
        this.readParts();
        ledger.hold = this.explainHold();
    }

    public get troubles(): string[] {
        const { replicaError, partsTroubles } = this;
        return [...(replicaError === undefined ? [] : [`cannot save the ledger: ${replicaError}`]), ...partsTroubles];
    }

    private readParts(): void {
        try {
            this.parts = listParts(this.config);
            this.partsError = "";
        } catch (error) {
            this.partsError = `cannot read the list of productions: ${messageOf(error)}`;
        }
    }

    public findKeyFile(id: string): string | undefined {
        if (this.parts?.some((part) => partId(part) === id) !== true) this.readParts();
        return this.parts?.some((part) => partId(part) === id) === true ? keyFileOf(id, this.config) : undefined;
    }

    private listUnsurveyed(): string[] {
        return Object.keys(this.config.deliveries ?? {}).filter((name) => !this.surveyed.has(name));
    }

    private explainHold(): string | undefined {
        const { files } = this.ledger;
        if (this.replica?.state === "unread") return `${HELD} the store has not yet read its ledger from ZooKeeper`;
        if (this.replica?.state === "incomplete")
            return `${HELD} the store's ledger in ZooKeeper was lost or restored from a backup, so the latest decisions may be missing`;
        const silent = files.hasMark("unsurveyed") ? abbreviateList(this.listUnsurveyed()).join(", ") : "";
        return silent === ""
            ? undefined
            : `${HELD} the store's folder is new or restored, and the delivery ${silent} has not reported yet`;
    }

    private updateHold(): void {
        const { ledger } = this;
        const wasHeld = ledger.hold !== undefined;
        ledger.hold = this.explainHold();
        if (ledger.hold !== undefined) return;
        ledger.files.setMark("unsurveyed", false);
        ledger.files.setDamagedAside();
        if (wasHeld) ledger.reconcile();
    }

    /** A failure becomes one of the {@link troubles}. @returns its reason */
    private async replicate(): Promise<string | undefined> {
        if (this.replica === undefined) return "the store's settings name no ZooKeeper";
        try {
            await this.replica.synchronize();
            this.updateHold();
            this.replicaError = undefined;
        } catch (error) {
            this.replicaError = messageOf(error);
        }
        return this.replicaError;
    }

    /** Saves what has changed. After a failure, that is left to {@link watch}. */
    public async saveChanges(): Promise<void> {
        if (this.replicaError === undefined && this.replica?.savedChanges !== this.ledger.changes)
            await this.replicate();
    }

    /** A decision applies at once, so that a withdrawal need not wait for ZooKeeper. It is confirmed only when it is there. */
    public async confirm([status, text]: Outcome): Promise<Outcome> {
        const error = status === 200 ? await this.replicate() : undefined;
        if (error === undefined) return [status, text];
        const advice =
            "The decision is in effect, but would be lost if the store's host were lost. Repeat it when ZooKeeper is back.";
        return [503, [`The decision is not confirmed: ${error}.`, advice, text].join("\n")];
    }

    public resume(by: string): Outcome {
        const { hold, log, files } = this.ledger;
        if (hold === undefined) return [200, "Releases are not on hold."];
        if (this.replica !== undefined) this.replica.state = "complete";
        files.setMark("unsurveyed", false);
        this.updateHold();
        log(`resumed by ${by}, although ${hold}`);
        return [200, "Releases have resumed."];
    }

    /** Failures become {@link troubles}: even with a full disk, the store goes on serving its packages. */
    public async watch(): Promise<void> {
        await this.replicate();
        this.partsTroubles = await this.askParts().catch((error: unknown) => [
            `cannot update the ledger: ${messageOf(error)}`,
        ]);
    }

    /** @returns the troubles */
    private async askParts(): Promise<string[]> {
        const { ledger } = this;
        this.readParts();
        const { parts = [] } = this;
        const reports = new Map<string, DeliveryReport>();
        const troubles = this.partsError === "" ? [] : [this.partsError];
        const askAll = (kind: Part["kind"], ask: (part: Part, client: PartClient) => Promise<unknown>) => {
            const askOne = (part: Part): Promise<unknown> =>
                ask(part, new PartClient(part, this.config)).catch((error: unknown) => {
                    // A production that is down stops nothing here, and `status` reports it anyway.
                    if (kind !== "production")
                        troubles.push(`${kind} ${part.name}: cannot read ${part.url}: ${messageOf(error)}`);
                });
            return Promise.all(parts.filter((part) => part.kind === kind).map(askOne));
        };
        await askAll("delivery", async (part, client) => reports.set(part.name, await this.survey(part, client)));
        await askAll("production", async ({ name }, client) => {
            const run = await client.readUse();
            if (run !== undefined) ledger.updateUses((uses) => ({ ...uses, [name]: run }));
        });
        this.forgetRemovedProductions();
        this.showDeliveries(parts, reports);
        this.updateHold();
        await askAll("validation", async ({ name, build = "" }, client) => {
            const verdicts = await client.readVerdicts();
            if (ledger.hold === undefined) ledger.record(build, name, verdicts);
        });
        return troubles;
    }

    /** A delivery may have packages that the store has lost, and even runs that ZooKeeper has lost too. */
    private async survey(part: Part, client: PartClient): Promise<DeliveryReport> {
        const { ledger } = this;
        const report = await client.readDelivery();
        // Until ZooKeeper has been read, the ledger may know more than it seems to.
        if (this.replica?.state === "unread") return report;
        const isUnknown = (run: string): boolean => ledger.findEntry(run) === undefined;
        const { served } = report;
        const wasReleased = (run: string): boolean =>
            served.some(
                ({ format, latest, runs }) => latest === run || (PACKAGES.includes(format) && runs.includes(run)),
            );
        if (!this.surveyed.has(part.name) || served.some(({ runs }) => runs.some(isUnknown))) {
            const releases = (await client.readReleases()).filter(({ run }) => !ledger.isStored(run));
            await reserveRevisions(releases, join(this.config.dir, "store"));
            const found = releases
                .filter(({ run }) => isUnknown(run))
                .map((one) => createEntry({ endedAt: 0, ...one }, wasReleased(one.run)));
            ledger.recover(found, [], `the delivery ${part.name}`);
            this.surveyed.add(part.name);
        }
        return report;
    }

    private forgetRemovedProductions(): void {
        const { parts } = this;
        if (parts === undefined) return;
        const isDeclared = (name: string): boolean =>
            parts.some((part) => part.kind === "production" && part.name === name);
        this.ledger.updateUses((uses) => Object.fromEntries(Object.entries(uses).filter(([name]) => isDeclared(name))));
    }

    private showDeliveries(parts: readonly Part[], reports: ReadonlyMap<string, DeliveryReport>): void {
        const byRun = new Map<string, Delivered[]>();
        for (const { kind, name: delivery, url } of parts) {
            const { items = [], served = [] } = (kind === "delivery" && reports.get(delivery)) || {};
            const listed = new Set(items.map(({ run, format }) => `${run} ${format}`));
            // Those that it no longer looks after, such as old runs in CVMFS.
            const others = served.flatMap(({ runs, format }) =>
                runs.flatMap((run) =>
                    listed.has(`${run} ${format}`) ? [] : { run, format, state: "kept", detail: "" },
                ),
            );
            for (const { run, ...item } of [...items, ...others]) {
                const isLatest = served.some(({ format, latest }) => format === item.format && latest === run);
                byRun.set(run, [...(byRun.get(run) ?? []), { delivery, url, ...item, isLatest }]);
            }
        }
        this.reports = reports;
        this.ledger.deliveries = byRun;
    }
}
