# yaml-language-server: $schema=../schema/site.schema.json
# The site on one machine that `pulumi-mesos lab` makes.
config:
  pulumi-mesos:site:
    cluster: lab
    backup: false # the tutorial adds one
    ssh:
      user: root
      privateKeyFile: /var/lib/pulumi-mesos/lab/id_ed25519
      knownHostsFile: /var/lib/pulumi-mesos/lab/known_hosts
    distribution: {kind: apt, package: mesos} # the hosts' sources.list names the lab's repository
    firewall: {admins: [10.213.0.1/32], clients: [10.213.0.1/32], webClients: []} # this machine and its browser
    hosts:
      "bm[1-3]": {kind: bareMetal, address: "10.213.0.[11-13]", zone: [zone-a, zone-b, zone-c]}
      "bm[4-6]": {kind: bareMetal, address: "10.213.0.[14-16]", zone: [zone-a, zone-b, zone-c]}
    zookeeper:
      members: {bm1: 1, bm2: 2, bm3: 3}
      heapMiB: 128
    masters:
      members: ["bm[1-3]"]
    pools:
      build:
        hosts: [bm4, bm5]
        attributes: {rack: r1, type: build}
        resources: {cpus: 1, memMiB: 512, diskMiB: 1024}
        systemdSupport: false # the hosts are containers
      relval:
        hosts: [bm6]
        attributes: {rack: r2, type: relval}
        resources: {cpus: 1, memMiB: 512, diskMiB: 1024}
        systemdSupport: false
    frameworks:
      marathon: {roles: [services]}
      tester: {roles: ["*", tests], users: [root]}
