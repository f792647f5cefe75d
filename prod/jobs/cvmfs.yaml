id: cvmfs.probe
description: Fails when an agent cannot read the software or the certificates of the grid
run:
  cmd: ls /cvmfs/sw.example.org /cvmfs/grid.example.org
  cpus: 0.1
  mem: 32
  disk: 0
schedules: [{id: often, cron: "*/15 * * * *", concurrencyPolicy: FORBID}]
