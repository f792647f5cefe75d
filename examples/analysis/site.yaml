# JupyterLab for one analyst, with Dask workers on demand.

frameworks:
  marathon: {roles: [services]}
  analysis: {roles: [analysis]}
marathon: {members: [bm1]}
loadBalancer: {hosts: [bm3]}
workloads:
  analysis:
    members: [bm2]
    domain: lab.test
    tls: false # your browser does not trust the lab's authority
    pools: [build]
    notebook: {memMiB: 1500, diskMiB: 500}
    worker: {memMiB: 1000, diskMiB: 500}
    maxWorkers: 4
    users:
      alice: {host: bm6}
