/** Paths of files on masters, agents, ZooKeeper members and load balancers. Changes of secrets are classified by them too. */

/** Files of Mesos' TLS library. */
export interface TlsPaths {
    readonly certificate: string;
    readonly key: string;
    readonly authorities: string;
}

/** @param prefix directory and beginning of the files' names */
export const tlsPaths = (prefix: string): TlsPaths => ({
    certificate: `${prefix}tls-certificate.pem`,
    key: `${prefix}tls-key.pem`,
    authorities: `${prefix}tls-authorities.pem`,
});

export const masterPaths = {
    env: "/etc/mesos/master.env",
    secretFlags: "/etc/mesos/master-secrets.env",
    masks: "/etc/mesos/master-masks",
    zk: "/etc/mesos/zk",
    credentials: "/etc/mesos/credentials.json",
    acls: "/etc/mesos/acls.json",
    tls: tlsPaths("/etc/mesos/master-"),
    unit: "/etc/systemd/system/mesos-master.service",
} as const;

export const zookeeperPaths = {
    config: "/etc/zookeeper/conf/zoo.cfg",
    unit: "/etc/systemd/system/zookeeper.service",
    tls: {
        /** Key and certificate in one file, so that both are replaced at once. */
        server: "/etc/zookeeper/tls-server.pem",
        authorities: "/etc/zookeeper/tls-authorities.pem",
    },
} as const;

export const agentPaths = {
    env: "/etc/mesos/agent.env",
    secretFlags: "/etc/mesos/agent-secrets.env",
    masks: "/etc/mesos/agent-masks",
    registries: "/etc/mesos/agent-registries.json",
    master: "/etc/mesos/agent-zk",
    credential: "/etc/mesos/agent-credential.json",
    httpCredentials: "/etc/mesos/agent-http-credentials.json",
    acls: "/etc/mesos/agent-acls.json",
    executorKey: "/etc/mesos/executor-key",
    tls: tlsPaths("/etc/mesos/agent-"),
    unit: "/etc/systemd/system/mesos-agent.service",
    socketUnit: "/etc/systemd/system/mesos-agent.socket",
    cleanerUnit: "/etc/systemd/system/pulumi-mesos-cleaner.service",
    cleaner: "/usr/local/lib/pulumi-mesos/mesos_cleaner.py",
    dockerClient: "/usr/local/lib/pulumi-mesos/docker",
    cniConfig: "/etc/mesos/cni",
    cniPlugins: "/usr/local/lib/pulumi-mesos/cni",
} as const;

/** Holds the configuration that the load balancer writes for HAProxy. */
export const HAPROXY_DIR = "/var/lib/pulumi-mesos/haproxy";
