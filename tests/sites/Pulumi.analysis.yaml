# yaml-language-server: $schema=../../schema/site.schema.json
# Interactive analysis: a JupyterLab for each user or group, and Dask clusters on demand.
config:
  pulumi-mesos:site:
    cluster: physics
    distribution: {kind: apt, repository: "deb https://repo.example.org/mesos ./", key: "https://repo.example.org/key.asc"}
    hosts:
      "mesos[1-3]": {kind: bareMetal, address: "10.0.0.[1-3]", zone: [rack-a, rack-b, rack-c]}
      login1: {kind: bareMetal, address: 10.0.0.11, zone: rack-a}
      "worker[01-20]": {kind: bareMetal, address: "10.0.1.[1-20]", zone: [rack-a, rack-b, rack-c]}
    zookeeper: {members: {mesos1: 1, mesos2: 2, mesos3: 3}}
    masters: {members: ["mesos[1-3]"]}
    pools:
      login:
        hosts: [login1]
        resources: {cpus: 14, memMiB: 60000, diskMiB: 200000}
      compute:
        hosts: ["worker[01-20]"]
        resources: {cpus: 30, memMiB: 120000, diskMiB: 800000}
    frameworks:
      marathon: {roles: [services]}
      analysis: {roles: [analysis]}
    marathon: {members: ["mesos[1-2]"]}
    loadBalancer: {hosts: ["mesos[2-3]"]}
    quotas:
      analysis: {limits: {cpus: 400}} # the workers of all users together
    weights:
      analysis/heavy-ions: 3
    workloads:
      analysis:
        members: ["mesos[1-2]"]
        domain: lab.example.org # https://alice.lab.example.org/
        pools: [compute]
        worker: {cpus: 1, memMiB: 4000}
        users:
          alice: {host: login1}
          heavy-ions:
            host: login1
            notebook: {cpus: 4, memMiB: 16000}
            maxWorkers: 400
            software: {setup: /cvmfs/sw.example.org/analysis/setup.sh} # instead of the environment that up creates
