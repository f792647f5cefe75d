/** The type of the component for each section of a stack file. It is part of the URNs of all resources below it. */
export const partTypes = {
    zookeeper: "pulumi-mesos:zookeeper:ZooKeeperEnsemble",
    masters: "pulumi-mesos:mesos:MesosMasters",
    pools: "pulumi-mesos:mesos:AgentPool",
    marathon: "pulumi-mesos:marathon:MarathonService",
    metronome: "pulumi-mesos:metronome:MetronomeService",
    monitoring: "pulumi-mesos:monitoring:Monitoring",
    loadBalancer: "pulumi-mesos:discovery:LoadBalancer",
    discovery: "pulumi-mesos:discovery:Discovery",
} as const;
