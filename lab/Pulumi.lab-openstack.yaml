# yaml-language-server: $schema=../schema/site.schema.json
# A hybrid site: masters and one pool on OpenStack in three failure domains and two projects, another pool on registered machines.
config:
  pulumi-mesos:site:
    cluster: hybrid
    ssh: {user: root, privateKeyFile: /var/lib/pulumi-mesos/hybrid/id_ed25519}
    distribution: {kind: apt, package: mesos} # the hosts' sources.list names the lab's repository
    openstack:
      projects:
        one: {cloud: lab-one}
        two: {cloud: lab-two, region: RegionTwo}
      networks:
        provider: {name: provider, cidr: 10.77.0.0/24}
      failureDomains:
        az1: {volumeZone: az1}
        az2: {volumeZone: az2}
        az3: {volumeZone: az3}
      images:
        debian: {name: debian-12.1}
      keyPairs:
        hybrid: {publicKeyFile: /var/lib/pulumi-mesos/hybrid/id_ed25519.pub}
    firewall: {admins: [10.77.0.1/32, 10.214.0.1/32], hostNetworks: [10.77.0.0/24, 10.214.0.0/24]} # this machine, in both networks
    hosts:
      "os[1-3]":
        kind: openstack
        project: one
        flavor: m1.small
        zone: [az1, az2, az3]
        dataVolume: {sizeGiB: 1, mount: /data}
      "vm[1-2]":
        kind: openstack
        project: two
        flavor: m1.tiny
        zone: [az1, az2, az3]
      "hy[1-2]":
        kind: bareMetal
        address: 10.214.0.[11-12]
        zone: rack-1
        ssh: {knownHostsFile: /var/lib/pulumi-mesos/hybrid/known_hosts}
    zookeeper:
      members: {os1: 1, os2: 2, os3: 3}
      dataDir: /data/zookeeper
      heapMiB: 128
    masters:
      members: ["os[1-3]"]
      workDir: /data/master
    pools:
      virtual:
        hosts: ["vm[1-2]"]
        attributes: {kind: virtual}
        resources: {cpus: 1, memMiB: 256, diskMiB: 512}
        systemdSupport: false # the machines are containers
      metal:
        hosts: ["hy[1-2]"]
        attributes: {kind: metal}
        resources: {cpus: 1, memMiB: 256, diskMiB: 512}
        systemdSupport: false
    frameworks:
      tester: {roles: ["*", tests], users: [root, nobody]}
