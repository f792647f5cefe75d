# yaml-language-server: $schema=../../schema/site.schema.json
# A small site that builds releases: a nightly for two architectures, a tag on demand, a store of what has passed.
config:
  pulumi-mesos:site:
    cluster: builds
    distribution: {kind: apt, repository: "deb https://repo.example.org/mesos ./", key: "https://repo.example.org/key.asc"}
    hosts:
      "mesos[1-3]": {kind: bareMetal, address: "10.0.0.[1-3]", zone: [rack-a, rack-b, rack-c]}
      "store1": {kind: bareMetal, address: 10.0.0.21, zone: rack-a, protect: true}
      "build[01-10]": {kind: bareMetal, address: "10.0.1.[1-10]", zone: [rack-a, rack-b, rack-c]}
      "arm[01-02]": {kind: bareMetal, address: "10.0.2.[1-2]", zone: [rack-a, rack-b]}
    zookeeper: {members: {mesos1: 1, mesos2: 2, mesos3: 3}}
    masters: {members: ["mesos[1-3]"]}
    pools:
      services:
        hosts: [store1]
        resources: {cpus: 4, memMiB: 8000, diskMiB: 50000}
      build:
        hosts: ["build[01-10]"]
        attributes: {architecture: slc9_x86-64}
        resources: {cpus: 24, memMiB: 60000, diskMiB: 900000}
      arm:
        hosts: ["arm[01-02]"]
        attributes: {architecture: slc9_aarch64}
        resources: {cpus: 32, memMiB: 120000, diskMiB: 900000}
    frameworks:
      marathon: {roles: [services]}
      metronome: {roles: [jobs]}
    quotas: {builds: {limits: {cpus: 200}}} # services keep the rest
    marathon: {members: ["mesos[1-2]"]}
    metronome: {members: ["mesos[2-3]"], access: {networks: [10.9.0.0/24]}}
    workloads:
      builds:
        store: {host: store1, dir: /srv/builds, freeMiB: 20000}
        mirror:
          sources:
            alidist: https://git.example.org/alidist.git
            o2: https://git.example.org/O2.git
            root: https://git.example.org/root.git
        builders:
          el9:
            pool: build
            architecture: slc9_x86-64
            sizes:
              small: {cpus: 1, memMiB: 2000, diskMiB: 20000}
              medium: {cpus: 4, memMiB: 8000, diskMiB: 60000}
              large: {cpus: 20, memMiB: 40000, diskMiB: 200000}
          el9-arm:
            pool: arm
            architecture: slc9_aarch64
            sizes: {large: {cpus: 30, memMiB: 60000, diskMiB: 200000}}
        releases:
          daily:
            builders: [el9, el9-arm]
            size: large
            recipes: {source: alidist, ref: master}
            packages: [O2]
            defaults: o2
            schedule: {cron: "0 1 * * *", timezone: Europe/Zurich}
            qa: {command: 'sh "$RECIPES/qa/o2.sh"', timeoutSec: 7200}
          o2-tag: # on demand: `pulumi-mesos build o2-tag --tag O2=v1.2`
            builders: [el9]
            size: large
            recipes: {source: alidist, ref: O2-daily-20261126-0100}
            packages: [O2]
            defaults: o2
            qa: {command: 'sh "$RECIPES/qa/o2.sh"'}
