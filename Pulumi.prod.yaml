# yaml-language-server: $schema=schema/site.schema.json
# A whole site, modelled on that of the ALICE experiment at CERN: about 500 cores for builds, release validation, Monte Carlo
# productions, analysis, and the services around them. Its apps, jobs and scripts are in prod/. A test deploys this file on
# fewer hosts, and takes tags through it: docs/tested.md says what differs there.
#
#   pulumi-mesos demo            previews it, without hosts or credentials
#   pulumi-mesos plan -s prod    lists its hosts, apps and jobs
#   pulumi-mesos check -s prod   names the placeholders: example.org, addresses for documentation, zeros and CHANGE-ME
config:
  # Replace each with: pulumi-mesos config set -s prod --secret NAME
  pulumi-mesos:forge-token: CHANGE-ME
  pulumi-mesos:backup-s3-access-key: CHANGE-ME
  pulumi-mesos:backup-s3-secret-key: CHANGE-ME
  # Each other host with data has a key of its own, so that it cannot delete the rest.
  pulumi-mesos:backup-s3-access-key-alibuild03: CHANGE-ME
  pulumi-mesos:backup-s3-secret-key-alibuild03: CHANGE-ME
  pulumi-mesos:backup-s3-access-key-alimetal01: CHANGE-ME
  pulumi-mesos:backup-s3-secret-key-alimetal01: CHANGE-ME
  pulumi-mesos:backup-s3-access-key-alimetal02: CHANGE-ME
  pulumi-mesos:backup-s3-secret-key-alimetal02: CHANGE-ME
  pulumi-mesos:backup-s3-access-key-alirelval01: CHANGE-ME
  pulumi-mesos:backup-s3-secret-key-alirelval01: CHANGE-ME
  pulumi-mesos:backup-s3-access-key-alirelval02: CHANGE-ME
  pulumi-mesos:backup-s3-secret-key-alirelval02: CHANGE-ME
  pulumi-mesos:login-client-secret: CHANGE-ME
  pulumi-mesos:robot-certificate: CHANGE-ME
  pulumi-mesos:robot-key: CHANGE-ME
  pulumi-mesos:site:
    cluster: alice
    ssh: {user: root, privateKeyFile: ~/.ssh/alice-mesos, knownHostsFile: ~/.ssh/alice-mesos.hosts}
    distribution: # one build of clusterd for all operating systems; see docs/systems.md
      kind: tarball
      flavour: clusterd # Apache Mesos works neither with cgroup v2 nor with Docker 26 and later
      binDir: /opt/mesos/bin
      source: https://downloads.example.org/clusterd-1.11.0-0.9.0-x86_64.tar.gz
      sha256: "0000000000000000000000000000000000000000000000000000000000000000"
    # ---- Machines: two OpenStack projects in three zones, and bare metal that already exists. All agents run AlmaLinux 9
    domain: {region: cern}
    openstack:
      projects:
        mesos: {authUrl: "https://keystone.example.org/v3", tenant: ALICE Mesos}
        tests: {authUrl: "https://keystone.example.org/v3", tenant: ALICE Cloud Tests}
      networks:
        campus: {id: 00000000-0000-0000-0000-000000000000, cidr: 198.51.100.128/25} # the cloud assigns the addresses
      failureDomains:
        geneva-a: {volumeZone: ceph-1}
        geneva-b: {volumeZone: ceph-2}
        geneva-c: {volumeZone: ceph-3}
      images:
        debian12: {id: 00000000-0000-0000-0000-000000000001}
        alma9: {id: 00000000-0000-0000-0000-000000000002}
      keyPairs:
        alice-mesos: {publicKey: ssh-ed25519 AAAA CHANGE-ME}
    firewall: # for the security groups, and for nftables on bare metal
      admins: [203.0.113.0/26] # administrators and pipelines
      clients: [203.0.113.64/26] # the grid's gateways, and the login nodes for dds-submit
      webClients: [203.0.113.128/25] # physicists: the load balancers and the pages only
      hostNetworks: [198.51.100.0/24] # virtual machines and bare metal
    hosts:
      "alimesos[01-03]":
        kind: openstack
        project: mesos
        flavor: m2.large
        image: debian12
        zone: [geneva-a, geneva-b, geneva-c]
        dataVolume: {sizeGiB: 200, mount: /data}
        protect: true
      "alifrontend[01-02]":
        kind: openstack
        project: mesos
        flavor: m2.large
        image: debian12
        zone: [geneva-a, geneva-b, geneva-c]
      "alibuild[01-12]":
        kind: openstack
        project: mesos
        flavor: hep2.24
        image: alma9
        zone: [geneva-a, geneva-b, geneva-c]
        dataVolume: {sizeGiB: 1000, type: io1, mount: /build}
        protect: [alibuild03] # its volume holds the packages
      "alirelval[01-04]":
        kind: openstack
        project: tests
        flavor: hep2.24
        image: alma9
        zone: [geneva-a, geneva-b, geneva-c]
        dataVolume: {sizeGiB: 500, mount: /build}
      "alimetal[01-03]": {kind: bareMetal, address: "198.51.100.[1-3]", zone: hall-c}
      "alientest[02,06-07]": {kind: bareMetal, address: "198.51.100.[12,16-17]", zone: hall-v, ssh: {user: aliprod}}
      alissandra01: {kind: bareMetal, address: 198.51.100.21, zone: hall-v, ssh: {user: aliprod}}
      alicvmfs01: {kind: bareMetal, address: 198.51.100.31, zone: hall-c, protect: true} # stratum 0 of CVMFS, on Debian 12
    # ---- Mesos
    zookeeper:
      members: {alimesos01: 1, alimesos02: 2, alimesos03: 3}
      dataDir: /data/zookeeper
      heapMiB: 2048
    masters:
      members: ["alimesos[01-03]"]
      workDir: /data/mesos/master
      setup: [{name: dds, scriptFile: prod/setup/dds.sh}]
    pools:
      build:
        hosts: ["alibuild[01-12]"]
        attributes: {type: build}
        resources: {cpus: 23, memMiB: 43000, diskMiB: 600000}
        # What O2's recipes take from the system. They build their own compiler with these.
        packages: [gcc, gcc-c++, gcc-gfortran, make, patch, bison, flex, autoconf, automake, libtool, texinfo, gettext-devel, perl, which, file, bzip2, xz, unzip, ncurses-devel, mesa-libGLU-devel, libX11-devel, libXext-devel, libXft-devel, libXpm-devel, libXi-devel, libXcursor-devel, libXinerama-devel, libXrandr-devel]
        maxUnavailable: 2
        drainGraceSec: 7200
        dataDir: /build/mesos
        setup: [{name: agent, scriptFile: prod/setup/agent.sh}] # EPEL, CVMFS, XRootD and CCTools
      relval:
        hosts: ["alirelval[01-04]"]
        attributes: {type: relval}
        resources: {cpus: 23, memMiB: 43000, diskMiB: 300000}
        drainGraceSec: 7200
        dataDir: /build/mesos
        setup:
          - {name: agent, scriptFile: prod/setup/agent.sh}
          - name: proxy
            scriptFile: prod/setup/proxy.sh
            environment: {CERTIFICATE: "${secret:robot-certificate}", KEY: "${secret:robot-key}"}
      metal:
        hosts: ["alimetal[01-03]"]
        attributes: {type: metal}
        resources: {cpus: 31, memMiB: 120000, diskMiB: 1500000}
        dataDir: /build/mesos
        setup: [{name: agent, scriptFile: prod/setup/agent.sh}]
      shared: # with the grid: half of each machine
        hosts: ["alientest[02,06-07]", alissandra01]
        attributes: {type: shared}
        resources: {cpus: 16, memMiB: 64000, diskMiB: 500000}
        overrides:
          alissandra01: {resources: {cpus: 32, memMiB: 128000}}
        setup: [{name: agent, scriptFile: prod/setup/agent.sh}]
    # ---- Who may run what, and how much
    frameworks:
      marathon: {roles: [services]}
      metronome: {roles: [jobs]}
      builds: {roles: [builds]} # the build store launches them
      workqueue: {roles: [relval, montecarlo]}
      dds: {roles: [dds]}
      analysis: {roles: [analysis]}
    quotas:
      services: {guarantees: {cpus: 24, memMiB: 64000}}
      builds: {limits: {cpus: 240}}
      dds: {limits: {cpus: 64}}
      analysis: {limits: {cpus: 120}}
    weights: {relval: 3, analysis: 2} # a release that waits for its validation comes first
    # ---- Services and scheduled jobs
    marathon:
      members: ["alimesos[01-03]"]
      heapMiB: 1024
      image: # remove each sha256 of zeros, and pulumi-mesos pin adds the real one
        source: mesosphere/marathon:v1.11.24
        sha256: "0000000000000000000000000000000000000000000000000000000000000000"
    metronome:
      members: ["alimesos[01-02]"]
      heapMiB: 512
      tarball:
        source: https://downloads.example.org/metronome.tgz
        sha256: "0000000000000000000000000000000000000000000000000000000000000000"
    apps: [prod/apps]
    jobs: [prod/jobs]
    loadBalancer:
      hosts: ["alifrontend[01-02]"]
      tls: {names: ["*.alice.example.org"]}
    discovery: {hosts: ["alimesos[01-03]"]} # your DNS forwards names such as pages-web.marathon.mesos here
    # ---- Monitoring and backups
    monitoring:
      hosts: ["alifrontend[01-02]"]
      alertmanagers: ["alertmanager.example.org:9093"]
    frontPage: # the releases, the work and the shares, for administrators and physicists
      hosts: ["alifrontend[01-02]"]
      from: [203.0.113.0/26, 203.0.113.128/25]
    pages: # the front page is at https://mesos.alice.example.org, the builds at https://builds.mesos.alice.example.org
      domain: mesos.alice.example.org
      login:
        issuer: https://sso.example.org
        clientId: alice-mesos
        readers: [alice-members]
        tarball:
          source: https://downloads.example.org/oauth2-proxy.tar.gz
          sha256: "0000000000000000000000000000000000000000000000000000000000000000"
    backup:
      recipients: [age1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq] # from age-keygen
      s3: {endpoint: "https://s3.example.org"}
      to: s3://alice-backups/mesos
    workloads:
      # ---- Builds: every night, for each tag, and for each pull request; good ones go to CVMFS and into RPMs
      builds:
        store: {host: alibuild03, dir: /build/store}
        releaseManagers: [alice-releases]
        mirror:
          sources:
            alidist: https://git.example.org/alice/alidist.git
            o2: https://git.example.org/alice/O2.git
        builders:
          slc9:
            pool: build
            architecture: slc9_x86-64
            sizes:
              small: {cpus: 1, memMiB: 2000, diskMiB: 20000}
              medium: {cpus: 4, memMiB: 8000, diskMiB: 60000}
              large: {cpus: 20, memMiB: 40000, diskMiB: 200000}
        releases:
          daily:
            builders: [slc9]
            size: large
            recipes: {source: alidist, ref: master}
            packages: [O2]
            defaults: o2
            schedule: {cron: "0 1 * * *", timezone: Europe/Zurich}
            qa: {command: 'sh "$RECIPES/qa/o2.sh"', timeoutSec: 7200}
          tagged:
            follow: {source: o2, tags: "v*"}
            waitFor: [physics] # `latest` and the RPMs wait for this validation
            builders: [slc9]
            size: large
            recipes: {source: alidist, ref: master}
            packages: [O2]
            defaults: o2
            qa: {command: 'sh "$RECIPES/qa/o2.sh"', timeoutSec: 7200}
        checks:
          o2:
            source: o2
            forge: gitlab
            tokenSecret: forge-token
            builders: [slc9]
            size: medium
            parallel: 4
            recipes: {source: alidist, ref: master}
            packages: [O2]
            defaults: o2
        deliveries:
          public:
            host: alicvmfs01
            user: cvmfs-owner
            releases: [daily, tagged]
            cvmfs: {repository: sw.example.org}
            packages: {formats: [rpm], name: alisw}
      # ---- Release validation and Monte Carlo, on workers that exist only while tasks wait
      workQueue:
        cctools: /opt/cctools # one version for the catalog, the campaigns and all workers
        catalog: {hosts: ["alirelval[03-04]"]}
        members: ["alimesos[01-02]"]
        roles: {montecarlo: "production-.*"}
        filling: {roles: [montecarlo, relval]} # they use every free core, and give way in this order
        lifeSec: 14400
        environment: {X509_CERT_DIR: /cvmfs/grid.example.org/etc/grid-security/certificates}
        sizes:
          - {name: small, cores: 1, memMiB: 2000, diskMiB: 10000}
          - {name: large, cores: 8, memMiB: 16000, diskMiB: 40000}
      validations: # o2-relval and o2-mc stand for your own programs in the release
        physics:
          release: tagged # each of its runs gets a verdict
          host: alirelval01
          dir: /build/validations/physics
          owners: [alice-releases]
          inputs:
            - root://eos.example.org//alice/raw/run1.root
            - root://eos.example.org//alice/raw/run2.root
            - root://eos.example.org//alice/raw/run3.root
          credentials: [{file: /etc/grid-security/proxy.pem, hours: 12}]
          resources: {cores: 8, memMiB: 16000, diskMiB: 40000}
          timeLimitSec: 7200
          stages:
            - {name: reconstruction, kind: each, command: "o2-relval reconstruct {input} {output}", extension: root}
            - {name: merge, kind: merge, command: "o2-relval merge {output} {inputs}", extension: root}
            - {name: compare, kind: each, command: "o2-relval compare {reference} {input} {output}", extension: txt, verdict: true}
      productions:
        minimum-bias:
          release: tagged # begins with its `latest`, and stays with that run
          host: alirelval02
          dir: /build/productions/minimum-bias
          owners: [alice-production]
          jobs: 10000
          eventsPerJob: 2000
          seed: 1
          command: "o2-mc {seed} {events} {output}"
          extension: root
          resources: {memMiB: 2000, diskMiB: 4000}
          timeLimitSec: 7200
          upload: root://eos.example.org//alice/sim/minimum-bias
          credentials: [{file: /etc/grid-security/proxy.pem, hours: 12}]
      # ---- DDS: agents for the sessions that physicists submit with dds-submit -r mesos
      dds:
        members: ["alimesos[02-03]"]
        port: 9095
        tools: {setup: /opt/dds/DDS_env.sh}
        submissions: {from: [203.0.113.64/26], agents: 16}
      # ---- Analysis: a JupyterLab for each working group, and Dask workers on demand
      analysis:
        members: ["alimesos[02-03]"]
        domain: lab.alice.example.org
        pools: [metal, shared]
        worker: {cpus: 1, memMiB: 3500}
        users:
          heavy-flavour: {host: alimetal01, notebook: {cpus: 4, memMiB: 16000}}
          jets: {host: alimetal02}
