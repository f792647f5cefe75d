/** `loadBalancer` and `discovery`: access to Marathon's apps by port, host name or DNS name. */
import * as z from "zod";
import { balancerTlsSchema, tlsField } from "../../schema/certificates";
import {
    absolutePath,
    durationSec,
    hostList,
    hostPackage,
    integerField,
    nonEmptyText,
    portRange,
    rolloutFields,
    tcpPort,
} from "../../schema/values";

const pollingMeaning = "Interval at which Marathon is polled, in addition to its event stream";

export const loadBalancerSchema = z
    .strictObject({
        hosts: hostList("Hosts that run HAProxy. Each of them serves all apps"),
        sharedAddress: z
            .ipv4({ error: "must be an IPv4 address such as 10.1.2.50" })
            .optional()
            .describe(
                "A free address in the subnet of these hosts. keepalived assigns the address to one of the hosts, and moves it to another when that host stops. Default: none.",
            ),
        routerId: z
            .int()
            .min(1)
            .max(255)
            .optional()
            .describe(
                "VRRP's id for `sharedAddress`, which must be unique in the subnet. Default: the last number of the address.",
            ),
        group: nonEmptyText(
            "Serve the apps whose label `HAPROXY_GROUP` has this value; `*` stands for every group.",
        ).default("external"),
        httpPort: tcpPort("for apps with a host name (label `HAPROXY_0_VHOST`)", 80),
        tls: tlsField(
            balancerTlsSchema,
            "Serve apps by HTTPS too, with the certificate for the name that the client asks for (SNI). `false`: only HTTP. Default: on.",
        ),
        servicePorts: z
            .array(portRange)
            .default(["10000-20000"])
            .describe(
                "Ports for apps without a host name: from Marathon's `local_port_min` to its `local_port_max`. On OpenStack, the security groups open them.",
            ),
        healthPort: tcpPort("of the load balancer's own health check, `GET /healthy`", 8405),
        connectTimeoutSec: durationSec("Time limit for a task to accept a connection", 5),
        idleTimeoutSec: durationSec("Time after which an idle connection is closed", 60),
        drainSec: z
            .int()
            .min(0)
            .optional()
            .describe(
                "Time for which open connections may continue after a reload of HAProxy, in seconds; 0 for no limit. Default: 0.",
            ),
        maxConnections: integerField(
            "Maximum number of simultaneous connections. Each uses two file descriptors.",
            8000,
            100,
        ),
        pollSec: durationSec(pollingMeaning, 10),
        ...rolloutFields(120),
    })
    .describe("HAProxy for Marathon's apps. It follows the apps' labels and tasks.");

const mesosDnsSchema = z.strictObject({
    package: hostPackage("mesos-dns"),
    program: absolutePath("Path of the program.").default("/usr/bin/mesos-dns"),
    settings: z
        .record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.array(z.string())]))
        .default({})
        .describe(
            "Additional settings, by their names in `config.json` (`timeout: 3`). A setting that has its own field on this page is refused.",
        ),
});

export const discoverySchema = z
    .strictObject({
        hosts: hostList("Hosts that run a name server"),
        domain: z
            .string()
            .regex(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/, {
                error: "must be a lower-case domain such as mesos",
            })
            .default("mesos")
            .describe(
                "DNS domain. The app `/shop/web` is `web-shop.marathon.DOMAIN`, the leading master `leader.DOMAIN`.",
            ),
        port: tcpPort("and UDP port for DNS queries", 53),
        ttlSec: integerField("Time for which clients may cache an answer, in seconds.", 5, 0),
        pollSec: durationSec(`${pollingMeaning}; with \`mesosDns\`, the interval at which the masters are polled`, 10),
        mesosDns: mesosDnsSchema
            .optional()
            .describe(
                "Use Mesos-DNS, which takes the tasks of all frameworks from the masters. Default: the project's own name server, which tracks Marathon's apps and their health.",
            ),
        ...rolloutFields(120),
    })
    .describe(
        "DNS names for apps and for the leading master, in the format of Mesos-DNS. The name servers answer for this domain only; let your other DNS servers forward such queries to them.",
    );
