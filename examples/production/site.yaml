# A Monte Carlo production on Work Queue.

frameworks:
  workqueue: {roles: [workqueue]}
pools:
  build: {packages: [coop-computing-tools]}
  relval: {packages: [coop-computing-tools]}
workloads:
  workQueue:
    catalog: {hosts: [bm3]}
    members: [bm1]
    sizes: [{name: small, cores: 1, cpus: 0.5, memMiB: 256, diskMiB: 1000}]
    ceiling: {workers: 4}
  productions:
    pilot:
      host: bm6
      jobs: 100 # raise it, and the run continues
      eventsPerJob: 10000
      seed: 1
      files: [lab-work/production/simulate.py] # change it, and a new run starts
      command: python3 simulate.py {seed} {events} {output}
      resources: {memMiB: 100, diskMiB: 100}
