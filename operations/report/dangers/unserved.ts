/** Ports and host names that the stack's load balancers serve now, and would no longer serve. */
import * as z from "zod";
import { type BalancedPort, portLabel, readBalancerLabels } from "../../../definitions/balancer/labels";
import { type LabelledApp, readLabelledApp } from "../../../definitions/balancer/ports";
import { type Json, UNKNOWN } from "../../../common/json";
import type { BalancerSettings } from "../../../programs/discovery/settings";
import { isHidden, visible } from "../../../site/deployed/resources";
import { followerPaths } from "../../../site/services/discovery/plan";
import type { Step } from "../../../stack/preview/steps";
import { hostConfigType, knownInputs } from "../hostChanges";
import { countInstances, definitionOf } from "../workChanges";
import type { Changes, Danger } from "./danger";

type Side = "before" | "after";
type Balancer = Pick<BalancerSettings, "group" | "httpPort" | "tls">;

/** @returns undefined for settings that are secret or not known yet */
function readBalancer(step: Step, side: Side): Balancer | undefined {
    const files = knownInputs(step[side]?.inputs)?.files;
    try {
        return (JSON.parse(files?.[followerPaths("balance").settings]?.content ?? "{}") as { balancer?: Balancer })
            .balancer;
    } catch {
        return undefined;
    }
}

const isBalancer = (step: Step, side: Side): boolean =>
    step.type === hostConfigType && knownInputs(step[side]?.inputs)?.service.kind === "loadBalancer";

/** @param assumed stand in for settings that cannot be read */
function listBalancers(steps: readonly Step[], side: Side, assumed: readonly Balancer[] = []): Balancer[] {
    const all = steps.filter((step) => isBalancer(step, side)).flatMap((step) => readBalancer(step, side) ?? assumed);
    return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
}

const labelsSchema = visible(z.record(z.string(), z.custom<Json>()));

/** A label whose value is hidden is taken to be as it was, or else to be absent. */
function readApp(step: Step, side: Side): LabelledApp | undefined {
    if (step[side] === undefined) return undefined;
    const former = definitionOf(step, "before");
    const definition = definitionOf(step, side) ?? former ?? {};
    const formerLabels = labelsSchema.parse(former?.["labels"]) ?? {};
    const labels = Object.entries(
        isHidden(definition["labels"]) ? formerLabels : (labelsSchema.parse(definition["labels"]) ?? {}),
    )
        .map(([name, value]) => [name, isHidden(value) ? (formerLabels[name] ?? UNKNOWN) : value] as const)
        .filter(([, value]) => !isHidden(value));
    return readLabelledApp({ ...definition, labels: Object.fromEntries(labels) });
}

interface ServedPort extends BalancedPort {
    /** No label sets its number. Without a number of its own, it has one that Marathon assigns. */
    readonly isServicePort: boolean;
}

interface Served {
    readonly ports: readonly ServedPort[];
    /** Why other ports are not served. */
    readonly refusals: readonly string[];
}

function readServed(step: Step, side: Side, balancers: readonly Balancer[]): Served {
    const app = readApp(step, side);
    if (app === undefined) return { ports: [], refusals: [] };
    const read = balancers.flatMap(({ group, tls }) =>
        readBalancerLabels(app, { group, certificates: Object.keys(tls?.certificates ?? {}) }),
    );
    const refused = read.flatMap(({ findings }) => findings).filter(({ kind }) => kind === "refused");
    return {
        ports: read
            .flatMap(({ ports }) => ports)
            .map((port) => ({ ...port, isServicePort: !(portLabel(port.index, "PORT") in app.labels) })),
        refusals: refused.map(({ label, message }) => `${label}: ${message}`),
    };
}

/** What all apps together offer, so that one can take over from another. */
class Addresses {
    private readonly numbers = new Set<number | undefined>();
    private readonly paths = new Map<string, string[]>();

    public constructor(ports: readonly BalancedPort[]) {
        for (const { port, hosts, paths } of ports) {
            this.numbers.add(port);
            for (const host of hosts) this.paths.set(host, [...(this.paths.get(host) ?? []), ...paths]);
        }
    }

    /** @param successor the same port of the same app afterwards */
    public listLost(
        { port, index, hosts, paths, isServicePort }: ServedPort,
        successor: ServedPort | undefined,
    ): string[] {
        const isCovered = (host: string, path: string): boolean =>
            this.paths.get(host)?.some((start) => `${path}/`.startsWith(`${start}/`)) === true;
        const names = hosts.flatMap((host) =>
            paths.filter((path) => !isCovered(host, path)).map((path) => host + path),
        );
        // Marathon lets an app that asks for no number keep the one that it has (AssignDynamicServiceLogic.scala).
        const isAssigned = port === undefined || successor?.port === undefined;
        if (isAssigned && isServicePort && successor?.isServicePort === true) return names;
        if (port === undefined) return hosts.length > 0 ? names : [`its port with the index ${index}`];
        return this.numbers.has(port) ? names : [`port ${port}`, ...names];
    }
}

/** Those at which host names are served. */
const listSharedPorts = (balancers: readonly Balancer[]): number[] =>
    balancers.flatMap(({ httpPort, tls }) => (tls === undefined ? [httpPort] : [httpPort, tls.port]));

export function unservedDangers({ preview: { steps }, capacity }: Changes): Danger[] {
    const old = listBalancers(steps, "before");
    const next = listBalancers(steps, "after", old);
    // A preview that ended early lacks resources.
    if (capacity === undefined || old.length === 0) return [];
    const apps = steps
        .filter(({ type }) => type === "mesos:index:MarathonApp")
        .map((step) => ({ step, before: readServed(step, "before", old), after: readServed(step, "after", next) }));
    const addresses = new Addresses(apps.flatMap(({ after }) => after.ports));
    const isHandedOver = ({ change, before }: Step): boolean => change === "delete" && before?.retainOnDelete === true;
    const running = apps.filter(({ step }) => countInstances(definitionOf(step, "before")) > 0 && !isHandedOver(step));
    const texts = running.flatMap(({ step, before, after }) => {
        const successorOf = ({ index }: BalancedPort) => after.ports.find((one) => one.index === index);
        const lost = new Set(before.ports.flatMap((port) => addresses.listLost(port, successorOf(port))));
        if (lost.size === 0) return [];
        const id = String(definitionOf(step, "before")?.["id"]);
        const reasons = after.refusals.length === 0 ? "" : ` (${[...new Set(after.refusals)].join("; ")})`;
        return `the load balancers would no longer serve ${id} at ${[...lost].join(", ")}${reasons}`;
    });
    const hasNames = running.some(({ before }) => before.ports.some(({ hosts }) => hosts.length > 0));
    const closed = new Set(listSharedPorts(old).filter((port) => !listSharedPorts(next).includes(port)));
    if (hasNames && next.length > 0)
        texts.push(
            ...Array.from(closed, (port) => `the load balancers would no longer serve host names at port ${port}`),
        );
    return texts.map((text) => ({ kind: "unserved", text }));
}
