# A site with one master and one agent on the lab's OpenStack.
config:
  pulumi-mesos:site:
    cluster: cloud
    ssh: {user: root, privateKeyFile: /var/lib/pulumi-mesos/hybrid/id_ed25519}
    distribution: {kind: apt, package: mesos} # the hosts' sources.list names the lab's repository
    openstack:
      projects:
        one: {cloud: lab-one}
      networks:
        provider: {name: provider, cidr: 10.77.0.0/24}
      failureDomains:
        az1: {volumeZone: az1}
      images:
        debian: {name: debian-12.1}
      keyPairs:
        admin: {publicKeyFile: id_ed25519.pub}
      security: {admins: [10.77.0.1/32], hostNetworks: [10.77.0.0/24]}
    hosts:
      os1: {kind: openstack, flavor: m1.small, zone: az1, dataVolume: {sizeGiB: 1, mount: /data}}
      vm1: {kind: openstack, flavor: m1.tiny, zone: az1}
    zookeeper:
      members: {os1: 1}
      dataDir: /data/zookeeper
      heapMiB: 128
    masters:
      members: [os1]
      workDir: /data/master
    pools:
      virtual:
        hosts: [vm1]
        resources: {cpus: 1, memMiB: 256, diskMiB: 512}
        systemdSupport: false # the machines are containers
    frameworks:
      tester: {roles: ["*", tests], users: [root, nobody]}
encryptionsalt: v1:UncdCQUgz0s=:v1:+0y1SBsczL0MzRxD:re2vJm4S+2693UxSpEMko53nYsi9tw==
