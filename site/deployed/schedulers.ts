/** How Marathon and Metronome listen now. An edit that no `up` has applied must not look like an outage. */
import type { RecordedResource } from "../../clients/pulumiState";
import type { HostSpec, SchedulerPlan, SitePlan } from "../plan/types";
import { listDeployedServices } from "./resources";

function keepDeployed(scheduler: SchedulerPlan, resources: readonly RecordedResource[]): SchedulerPlan {
    const deployed = new Map(
        listDeployedServices(resources, scheduler.kind).map(({ host, service }) => [host, service]),
    );
    const members = scheduler.members.map((spec, index): { spec: HostSpec; url: string; ca: string | undefined } => {
        const [planned, running] = [spec.service, deployed.get(spec.host)];
        if (!("frameworkName" in planned) || running === undefined || !("frameworkName" in running))
            return { spec, url: scheduler.urls[index] ?? "", ca: scheduler.ca };
        const { port } = running;
        const tls = running.tls && (planned.tls ?? running.tls);
        const url = `${tls === undefined ? "http" : "https"}://${spec.connection.address}:${port}`;
        return { spec: { ...spec, service: { ...planned, port, tls } }, url, ca: tls?.ca };
    });
    return {
        ...scheduler,
        members: members.map(({ spec }) => spec),
        urls: members.map(({ url }) => url),
        ca: members.find(({ ca }) => ca !== undefined)?.ca,
    };
}

/** @returns the plan with the ports and protocols that the state has recorded */
export const withDeployedSchedulers = (plan: SitePlan, resources: readonly RecordedResource[]): SitePlan => ({
    ...plan,
    schedulers: plan.schedulers.map((scheduler) => keepDeployed(scheduler, resources)),
});
