/** A site that is read again and again. An `up` between two readings may add or replace hosts, or renew the operator's credential. */
import type { ExportedState } from "../../../clients/pulumiState";
import { planDeclaredWork } from "../../../stack/declaredWork";
import { ExcerptStack } from "../../../stack/excerptStack";
import { type BackupReader, createBackupReader } from "../../backup/status";
import { connectForQuestions, type OpenOptions, type OpenSite, openSite } from "../connect";
import type { SiteServers } from "../servers";
import { servicesOnHosts, type SiteStatus } from "./model";
import { readStatus } from "./readStatus";

/** Reading the state starts the engine, which is too slow for each round of `--watch`. */
const KEEP_STATE_MS = 60_000;

/** A dead scheduler must not hold up the status. */
const SCHEDULER_TIMEOUTS = { answerMs: 5000, failoverMs: 1000, retryMs: 300 };

interface Session {
    readonly open: OpenSite;
    readonly servers: SiteServers;
    readonly readBackups: BackupReader | undefined;
}

async function connect(open: OpenSite): Promise<Session> {
    // Elastic pools change their size between two readings.
    const servers = await connectForQuestions({ ...open, plan: open.declared });
    const { plan, ssh } = servers.access;
    return {
        open,
        servers,
        readBackups: createBackupReader({ ...open, plan }, ssh, () => Promise.resolve(open.resources)),
    };
}

/** It differs after each step that has created, changed or deleted a resource, whatever the clock of that run's machine says. */
const versionOf = ({ resources, pending = [] }: ExportedState): string =>
    [...resources.map(({ modified }) => modified), ...pending.map(({ resource }) => resource.urn)].join();

const isCredentialRefused = (status: SiteStatus): boolean =>
    servicesOnHosts(status).some(({ service }) => service.what === "master" && service.state === "unknown");

export class FollowedSite {
    private checkedAtMs = Date.now();
    private isOutdated = false;

    private constructor(
        private session: Session,
        private readonly options: OpenOptions,
    ) {}

    public static async start(open: OpenSite, options: OpenOptions): Promise<FollowedSite> {
        return new FollowedSite(await connect(open), options);
    }

    public get open(): OpenSite {
        return this.session.open;
    }

    /** Each call gives a new snapshot. */
    public connect(): SiteServers {
        const { open, servers } = this.session;
        return servers.renew(planDeclaredWork(open, open.site, servers.access.plan), SCHEDULER_TIMEOUTS);
    }

    /** If it fails, perhaps because the stack file is being edited, the next reading tries again. */
    private async renew(): Promise<void> {
        if (!this.isOutdated && Date.now() - this.checkedAtMs > KEEP_STATE_MS) {
            this.checkedAtMs = Date.now();
            const state = await new ExcerptStack(this.open).exportState();
            this.isOutdated = versionOf(state ?? { resources: [] }) !== versionOf(this.open);
        }
        if (!this.isOutdated) return;
        this.session = await connect(await openSite({ ...this.options, exported: undefined }));
        this.isOutdated = false;
    }

    /** @param drift @default - it was not checked */
    public async read(drift?: readonly string[]): Promise<SiteStatus> {
        await this.renew().catch(() => undefined);
        const status = await readStatus(this.open, this.connect(), this.session.readBackups, drift);
        this.isOutdated ||= isCredentialRefused(status);
        return status;
    }
}
