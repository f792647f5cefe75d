# A nightly build with aliBuild, and a store of what has passed.

frameworks:
  marathon: {roles: [services]}
marathon: {members: [bm1]}
pools:
  relval:
    setup:
      - {name: upstream, scriptFile: lab-work/builds/upstream.sh} # in place of a forge
workloads:
  builds:
    store: {host: bm6, dir: /srv/builds, freeMiB: 100, memMiB: 256}
    mirror:
      sources: {recipes: "file:///srv/upstream/recipes", hello: "file:///srv/upstream/hello"}
    builders:
      lab:
        pool: build
        architecture: slc9_x86-64
        sizes: {small: {cpus: 1, memMiB: 512, diskMiB: 1000}}
    releases:
      daily:
        builders: [lab]
        size: small
        recipes: {source: recipes, ref: main}
        packages: [hello]
        schedule: {cron: "0 1 * * *"}
        qa: {command: 'sh "$RECIPES/qa.sh"'}
