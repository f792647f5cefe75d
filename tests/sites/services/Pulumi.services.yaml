# yaml-language-server: $schema=../../../schema/site.schema.json
# Services around the builds: log store, package store and mirror, web pages, status page, PR checkers, nightly jobs.
config:
    pulumi-mesos:site:
        cluster: services
        distribution: { kind: apt, repository: "deb https://repo.example.org/mesos ./", key: "https://repo.example.org/key.asc" }
        hosts:
            "mesos[1-3]": { kind: bareMetal, address: "10.0.0.[1-3]", zone: [rack-a, rack-b, rack-c] }
            "store1": { kind: bareMetal, address: 10.0.0.21, zone: rack-a, protect: true }
            "worker[01-06]": { kind: bareMetal, address: "10.0.1.[1-6]", zone: [rack-a, rack-b, rack-c] }
        zookeeper: { members: { mesos1: 1, mesos2: 2, mesos3: 3 } }
        masters: { members: ["mesos[1-3]"] }
        pools:
            store: # one machine with the disk that the stores are on
                hosts: [store1]
                attributes: { store: repo }
                resources: { cpus: 8, memMiB: 32000, diskMiB: 4000000, ports: [873-873, 9200-9200, 31000-31100] }
                containerizers: [docker, mesos]
                packages: [docker.io]
                users: [{ name: ci }]
            work:
                hosts: ["worker[01-06]"]
                resources: { cpus: 16, memMiB: 64000, diskMiB: 400000 }
                containerizers: [docker, mesos]
                packages: [docker.io]
                users: [{ name: ci }]
        frameworks:
            marathon: { roles: [services], users: [root, ci] }
            metronome: { roles: [jobs], users: [ci] }
        marathon: { members: ["mesos[1-2]"] }
        metronome: { members: ["mesos[2-3]"] }
        loadBalancer: { hosts: ["mesos[1-2]"] }
        apps: [tests/sites/services/apps]
        jobs: [tests/sites/services/jobs]
        quotas: { services: { guarantees: { cpus: 12, memMiB: 32000 } } } # never starved by builds
