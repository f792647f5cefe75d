/** Draws the steps of a week. Each depends on what is declared by then. */
import { createHash } from "node:crypto";
import {
    applyEdit,
    type Declaration,
    type Edit,
    listDatabases,
    listHosts,
    nameHost,
    numberOf,
    type Step,
    without,
} from "./edits";

/** Marathon's password is in more inputs than any other, so it is drawn more often. */
const SECRETS = [
    "all",
    "all",
    "marathon-http",
    "marathon-http",
    "principal-agent",
    "principal-operator",
    "principal-marathon",
    "zookeeper-digest",
    "executor-key",
    "workqueue-password",
];
const MAX_LINES_BEFORE_KILL = 24;

export class Generator {
    private draws = 0;
    private lastHost: number;
    private lastDatabase = 1;

    public constructor(
        private readonly seed: number,
        private readonly prefix: string,
        first: Declaration,
    ) {
        this.lastHost = Math.max(...listHosts(first).map(numberOf));
    }

    private drawBelow(limit: number): number {
        return createHash("sha256").update(`${this.seed} ${this.draws++}`).digest().readUInt32BE() % limit;
    }

    private pick<T>(items: readonly T[]): T {
        return items[this.drawBelow(items.length)] as T;
    }

    /** @returns the possible edits, in one list for each kind */
    private listEdits(site: Declaration, spared: readonly string[]): Edit[][] {
        const { servers, agents, drained, hostOf } = site;
        const fresh = nameHost(this.prefix, this.lastHost + 1);
        const active = without(agents, ...drained);
        const databases = listDatabases(site);
        // Two agents always take tasks, so that the web app can stay in service.
        const dispensable = active.length > 2 ? agents : drained;
        const kinds: Edit[][] = [
            servers.length === 3
                ? [{ do: "add server", host: fresh }]
                : servers.map((host) => ({ do: "remove server", host })),
            servers.map((host) => ({ do: "replace server", host, by: fresh })),
            agents.length < 4 ? [{ do: "add agent", host: fresh }] : [],
            without(dispensable, ...spared).map((host) => ({ do: "remove agent", host })),
            without(agents, ...spared).map((host) => ({ do: "replace agent", host, by: fresh })),
            drained.length > 0
                ? drained.map((host) => ({ do: "end drain", host }))
                : dispensable.map((host) => ({ do: "drain", host })),
            [...listHosts(site), hostOf.store, hostOf.store].map((host) => ({ do: "reboot", host })),
            without(active, hostOf.production).map((host) => ({ do: "move", work: "production", host })),
            without(active, hostOf.store).map((host) => ({ do: "move", work: "store", host })),
            ...[0, 1].map(() => SECRETS.map((secret): Edit => ({ do: "rotate", secret }))),
            databases.length < 3 ? [{ do: "add app", app: `db${this.lastDatabase + 1}` }] : [],
            Object.keys(site.apps).map((app) => ({ do: "change app", app })),
            databases.map((app) => ({ do: "remove app", app })),
        ];
        return kinds.filter((edits) => edits.length > 0);
    }

    /** @param volumeHosts their removal can only be refused, so it is seldom tried */
    public drawStep(before: Declaration, volumeHosts: readonly string[]): Step {
        const spared = this.drawBelow(5) === 0 ? [] : volumeHosts;
        const edits: Edit[] = [];
        let site = before;
        for (let count = this.pick([1, 2, 2, 3, 3]); count > 0; count--) {
            const edit = this.pick(this.pick(this.listEdits(site, spared)));
            edits.push(edit);
            site = applyEdit(site, edit);
            this.lastHost = Math.max(this.lastHost, ...listHosts(site).map(numberOf));
            if (edit.do === "add app") this.lastDatabase++;
        }
        const named = edits.flatMap((edit) => ("by" in edit ? edit.by : "host" in edit ? edit.host : []));
        const victims = named.filter((host) => listHosts(site).includes(host));
        const failure = { failsOn: this.pick(victims.length > 0 ? victims : listHosts(site)) };
        const kill = { killedAfter: 1 + this.drawBelow(1 + this.drawBelow(MAX_LINES_BEFORE_KILL)) };
        const revert = { isReverted: true };
        const fates = [{}, {}, {}, failure, kill, revert, { ...failure, ...revert }, { ...kill, ...revert }];
        return { edits, ...this.pick(fates) };
    }
}
