# Real Pythia 8 jobs of the model site's size. Their merged histograms are compared with a reference.

frameworks:
  workqueue: {roles: [workqueue]}
pools:
  build:
    packages: [coop-computing-tools]
    setup: [{name: pythia, scriptFile: lab-work/pythia/install.sh}]
  relval:
    packages: [coop-computing-tools]
    setup: [{name: pythia, scriptFile: lab-work/pythia/install.sh}]
workloads:
  workQueue:
    catalog: {hosts: [bm3]}
    members: [bm1]
    ceiling: {workers: 4}
  productions:
    minbias:
      host: bm6
      port: 9125
      statusPort: 9182
      jobs: 6
      eventsPerJob: 500
      seed: 2000001
      files: [lab-work/pythia/generate.py, lab-work/pythia/minbias.cmnd, lab-work/pythia/add.py]
      command: /opt/pythia/bin/python generate.py minbias.cmnd {seed} {events} {output}
      extension: json
      outputs: [xsec.txt]
      resources: {memMiB: 2000, diskMiB: 4000}
      timeLimitSec: 900
      merge: {command: "python3 add.py {output} {inputs}"}
  validations:
    tune:
      host: bm6
      port: 9126
      statusPort: 9183
      inputsFrom: minbias
      files: [lab-work/pythia/compare.py, lab-work/pythia/reference.json]
      resources: {memMiB: 2000, diskMiB: 4000}
      stages:
        - name: compare
          kind: each
          command: python3 compare.py reference.json {input} {output} plot.svg
          extension: txt
          outputs: [plot.svg]
          verdict: true
