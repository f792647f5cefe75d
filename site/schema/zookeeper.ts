/** `zookeeper`: the ensemble in which Mesos elects its leader. */
import * as z from "zod";
import { tlsField } from "./certificates";
import { releaseArchive } from "./distribution";
import { setupSteps } from "./setup";
import { absolutePath, booleanField, integerField, nonEmptyText, rolloutFields, sizeMiB, tcpPort } from "./values";

/** ZooKeeper's manual starts at 1, but the server also runs with 0, and existing sites use it. */
const serverId = z.int().min(0).max(255);

const existingSchema = z.strictObject({
    servers: z
        .array(z.string().regex(/^[^\s:/]+:\d+$/, { error: "must be host:port" }))
        .min(1)
        .describe("`host:port` of each member."),
    authenticated: booleanField(
        "Mesos authenticates as `masters.zkUser`, with the password in the stack's secret `pulumi-mesos:zookeeper-digest`.",
        true,
    ),
});

export const ensembleTlsSchema = z.strictObject({
    mode: z
        .enum(["accepted", "offered", "required"])
        .default("required")
        .describe(
            "`accepted`: members accept TLS and plain text, and use plain text. `offered`: they accept both, and use TLS. `required`: they refuse plain text. A running ensemble can only move one step in each `up`, from no TLS through all three modes, or back. A new one can start with any of them.",
        ),
});

export const zookeeperSchema = z
    .strictObject({
        members: z
            .record(z.string(), serverId)
            .optional()
            .describe(
                "Server id of each member, by host name; an odd number of members. An id always stays with its host: give a new host a new id.",
            ),
        existing: existingSchema.optional().describe("An ensemble that this stack does not run; instead of `members`."),
        root: z
            .enum(["auto", "exclusive", "shared", "unmanaged"])
            .default("auto")
            .describe(
                "Who may create top-level nodes. `exclusive`: only the site's own services. `shared`: every client. `auto`: `shared` as long as other clients use the ensemble, then `exclusive`. In these modes, only the site can change the root's permissions. `unmanaged` leaves the permissions alone, as with `existing`.",
            ),
        retiredIds: z
            .array(serverId)
            .default([])
            .describe("Server ids of former members. They must not be used again."),
        allowEven: booleanField(
            "Accept an even number of members while you add or remove some. Such an ensemble tolerates no more failures than an ensemble with one member fewer.",
            false,
        ),
        clientPort: tcpPort("for clients", 2181),
        peerPort: tcpPort("on which the leader accepts its followers", 2888),
        electionPort: tcpPort("for the election of the leader", 3888),
        tls: tlsField(
            ensembleTlsSchema,
            "TLS between the members, on `peerPort` and `electionPort`. The site's own authority signs a certificate for each member (see `certificates`). Needs ZooKeeper 3.5.5 or newer. `clientPort` stays plain text, because the ZooKeeper client in Mesos does not support TLS. `false`: plain text. Default: on, unless the ensemble is `existing`.",
        ),
        adminPort: z
            .int()
            .min(1)
            .max(65535)
            .optional()
            .describe(
                "TCP port of the AdminServer. ZooKeeper's own default is 8080, which is also Marathon's. Default: the AdminServer is off.",
            ),
        snapshots: booleanField(
            "Allow snapshots and restores through the AdminServer. Needs `adminPort` and ZooKeeper 3.9.4 or newer (CVE-2025-58457).",
            false,
        ),
        tickTimeMs: z.int().min(100).max(60000).default(2000).describe("Length of a tick, in milliseconds."),
        initLimit: integerField("Time limit for a follower to connect to the leader and synchronize, in ticks.", 10),
        syncLimit: integerField("Maximum time that a follower may lag behind, in ticks.", 5),
        maxClientConnections: integerField("Maximum number of connections from one address. 0 means no limit.", 60, 0),
        listenOnAllAddresses: booleanField(
            "Listen for other members on all addresses of the host, not only on `address` (`quorumListenOnAllIPs`).",
            false,
        ),
        heapMiB: sizeMiB("Java heap", 64).default(512),
        javaOptions: z
            .array(
                z
                    .string()
                    .regex(/^-\S+$/, { error: "must be one option without blanks, such as -Djute.maxbuffer=4194304" }),
            )
            .default([])
            .describe("Further options of the Java process. `heapMiB` sets `-Xms` and `-Xmx`."),
        settings: z
            .record(z.string(), z.union([z.string(), z.number(), z.boolean()]))
            .default({})
            .describe(
                "Further lines of `zoo.cfg` (`snapCount: 50000`). A setting that has its own field on this page is refused.",
            ),
        dataDir: absolutePath("Directory for snapshots and transaction logs.").default("/var/lib/zookeeper"),
        dataLogDir: absolutePath(
            "A separate directory for transaction logs. On a running ensemble, change it together with `dataDir`. Default: `dataDir`.",
        ).optional(),
        tarball: releaseArchive(
            "Apache's binary release, `apache-zookeeper-VERSION-bin.tar.gz`, for systems without a package of ZooKeeper, such as EL. It is unpacked in `/opt/pulumi-mesos/zookeeper`. Default: none.",
        ),
        packages: z
            .array(z.string().min(1))
            .optional()
            .describe(
                "Packages with ZooKeeper's jar and a Java runtime. Debian's package `zookeeper` is not needed, and depends on a desktop. Default: `libzookeeper-java` and `openjdk-17-jre-headless`; with `tarball`, only the Java runtime.",
            ),
        version: nonEmptyText(
            "Exact version of the first package. Default: the installed version, or the newest if none is installed.",
        ).optional(),
        classPath: nonEmptyText(
            "Java class path, without the configuration directory. Default: the jars of Debian's and Ubuntu's package, or those of `tarball`.",
        ).optional(),
        setup: setupSteps("every member, after the host's own steps"),
        ...rolloutFields(120),
    })
    .describe("The ZooKeeper ensemble.");
