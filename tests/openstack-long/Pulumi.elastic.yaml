# A small site with an elastic pool: Mesos and frameworks on hy1, autoscaler and Prometheus on hy2.
config:
  pulumi-mesos:site:
    cluster: elastic
    ssh: {user: root, privateKeyFile: /var/lib/pulumi-mesos/hybrid/id_ed25519}
    distribution: {kind: apt, package: mesos}
    openstack:
      projects: {one: {cloud: lab-one}}
      networks: {provider: {name: provider, cidr: 10.77.0.0/24}}
      failureDomains: {az1: {}}
      images: {debian: {name: debian-12.1}}
      keyPairs: {elastic: {publicKeyFile: /var/lib/pulumi-mesos/hybrid/id_ed25519.pub}}
    firewall: {admins: [10.77.0.1/32, 10.214.0.1/32]}
    hosts:
      vm1: {kind: openstack, flavor: m1.tiny}
      vm2: {kind: openstack, flavor: m1.nowhere} # fits on no compute host
      "hy[1-2]":
        kind: bareMetal
        address: 10.214.0.[11-12]
        ssh: {knownHostsFile: /var/lib/pulumi-mesos/hybrid/known_hosts}
    zookeeper: {members: {hy1: 1}, heapMiB: 128}
    masters: {members: [hy1]}
    pools:
      burst:
        hosts: ["vm[1-2]"]
        autoscale: {min: 0, max: 2, idleSec: 10, waitSec: 5, cooldownSec: 10}
        resources: {cpus: 1, memMiB: 300, diskMiB: 512}
        packages: [coop-computing-tools]
        systemdSupport: false # the machines are containers
        setup: [{name: mark, script: touch /etc/elastic-setup}]
    autoscaler:
      host: hy2
      directory: /srv/site
      update: cp ~/Pulumi.elastic.yaml .
      pollSec: 3
    marathon: {members: [hy1], package: {name: marathon-stand-in}, program: /usr/bin/marathon-stand-in}
    metronome: {members: [hy1], package: {name: metronome-stand-in}, program: /usr/bin/metronome-stand-in}
    monitoring: {hosts: [hy2]}
    frameworks:
      marathon: {roles: [services]}
      metronome: {roles: [jobs]}
      workqueue: {roles: [workqueue]}
    workloads:
      workQueue:
        catalog: {hosts: [hy1]}
        members: [hy1]
        sizes: [{name: small, cores: 1, cpus: 0.5, memMiB: 80, diskMiB: 200}]
        idleSec: 10
      productions:
        backlog:
          host: hy1
          jobs: 2
          eventsPerJob: 1
          seed: 1
          # The test decides when the jobs end.
          command: "timeout 1800 sh -c 'until test -e /etc/elastic-finish; do sleep 1; done' && echo {seed} {events} > {output}"
          resources: {memMiB: 80, diskMiB: 200}
