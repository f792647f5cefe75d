# A release validation on Work Queue.

frameworks:
  workqueue: {roles: [workqueue]}
pools:
  build: {packages: [coop-computing-tools]}
  relval:
    packages: [coop-computing-tools]
    setup:
      - name: raw-data # a real site has its own
        script: mkdir -p /srv/raw && for run in 1 2 3 4; do shuf -r -n 10000 -i 0-999 >/srv/raw/run$run.txt; done
workloads:
  workQueue:
    catalog: {hosts: [bm3]}
    members: [bm1]
    sizes: [{name: small, cores: 1, cpus: 0.5, memMiB: 256, diskMiB: 1000}]
    ceiling: {workers: 4}
  validations:
    pass1:
      host: bm6
      port: 9124
      statusPort: 9181
      inputs: [/srv/raw/run1.txt, /srv/raw/run2.txt, /srv/raw/run3.txt, /srv/raw/run4.txt]
      files: [lab-work/validation/qa.sh]
      resources: {memMiB: 100, diskMiB: 100}
      stages:
        - {name: reconstruction, kind: each, command: "awk '$1 >= 100' {input} >{output}"}
        - {name: merge, kind: merge, command: "cat {inputs} >{output}"}
        - {name: qa, kind: each, command: "sh qa.sh {input} {output}", verdict: true}
