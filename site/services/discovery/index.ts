/** The load balancers and the name servers. */
import { type Audience, placeOn, type Port, readOnly } from "../../ports";
import { dropped, each, keep } from "../../rehearsal/fieldClass";
import type { CoreService } from "../service";
import { planBalancerTls } from "./balancerTls";
import { checkDiscovery } from "./checks";
import { discoverySecrets, planLoadBalancers, planNameServers } from "./plan";

const served = (field: string, value: Port["value"], audience: Audience): Port => ({
    field,
    value,
    audience,
    protection: "depends on the app",
});

export const loadBalancer: CoreService = {
    kind: "loadBalancer",
    place: (site) =>
        placeOn(
            "loadBalancer",
            ["loadBalancer"],
            ["hosts", site.loadBalancer?.hosts],
            [
                served("httpPort", site.loadBalancer?.httpPort, "public"),
                served("tls.port", planBalancerTls(site)?.port, "public"),
                served("healthPort", site.loadBalancer?.healthPort, "web"),
                // They carry any protocol, such as that of a database.
                ...(site.loadBalancer?.servicePorts ?? []).map((range) => served("servicePorts", range, "everybody")),
            ],
        ),
    // These two cover the name servers as well.
    check: checkDiscovery,
    listSecrets: discoverySecrets,
    rehearsal: {
        loadBalancer: keep(
            `hosts group httpPort servicePorts healthPort connectTimeoutSec idleTimeoutSec drainSec maxConnections pollSec
    healthTimeoutSec`,
            {
                // With either, the copy's keepalived would take part in the original's election.
                sharedAddress: dropped(),
                routerId: dropped(),
                tls: keep("port names", { certificates: each(keep("certificate keySecret")) }),
            },
        ),
    },
    plan: (context, { schedulers }) => planLoadBalancers(context, schedulers),
    component: "loadBalancer",
    waitsFor: "marathon",
};

export const nameServer: CoreService = {
    kind: "nameServer",
    place: ({ discovery }) =>
        placeOn(
            "nameServer",
            ["discovery"],
            ["hosts", discovery?.hosts],
            [{ field: "port", value: discovery?.port, hasUdp: true, audience: "everybody", protection: readOnly }],
        ),
    rehearsal: {
        discovery: keep("hosts domain port ttlSec pollSec healthTimeoutSec", {
            mesosDns: keep("program settings", { package: keep("name version") }),
        }),
    },
    plan: (context, { schedulers }) => planNameServers(context, schedulers),
    component: "discovery",
    waitsFor: "marathon",
};
