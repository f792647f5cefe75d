# From a tag to a validated release. It builds on the examples "builds" and "validation".

pools:
  relval:
    setup:
      - {name: reco, scriptFile: lab-work/release/upstream.sh} # in place of a forge
workloads:
  builds:
    mirror:
      sources: {reco: "file:///srv/upstream/reco"}
    releases:
      tagged:
        builders: [lab]
        size: small
        recipes: {source: recipes, ref: main}
        packages: [reco]
        follow: {source: reco, tags: "v*"}
        waitFor: [physics]
    deliveries:
      downloads: {host: bm6, releases: [tagged], tarballs: true, freeMiB: 100}
  validations:
    physics:
      host: bm6
      port: 9127
      statusPort: 9184
      release: tagged
      inputs: [/srv/raw/run1.txt, /srv/raw/run2.txt]
      resources: {memMiB: 100, diskMiB: 100}
      stages:
        - {name: reconstruction, kind: each, command: "reco {input} >{output}"}
        - {name: merge, kind: merge, command: "cat {inputs} >{output}"}
        - {name: compare, kind: each, command: "diff -s {reference} {input} >{output}", verdict: true}
