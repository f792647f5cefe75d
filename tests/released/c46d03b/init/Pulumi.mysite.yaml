# yaml-language-server: $schema=./node_modules/pulumi-mesos/schema/site.schema.json
# All fields: node_modules/pulumi-mesos/docs/reference.md
config:
  pulumi-mesos:site:
    cluster: mysite
    ssh: {user: "root", privateKeyFile: "/var/lib/pulumi-mesos/lab/id_ed25519", knownHostsFile: "/var/lib/pulumi-mesos/lab/known_hosts"}
    taskUsers: separate # the tasks of each framework run as a user of their own
    distribution: {kind: apt, package: mesos} # the hosts' sources.list names the lab's repository
    hosts:
      mesos1: {kind: bareMetal, address: "10.213.0.11", hostname: address}
      mesos2: {kind: bareMetal, address: "10.213.0.12", hostname: address}
      mesos3: {kind: bareMetal, address: "10.213.0.13", hostname: address}
      worker1: {kind: bareMetal, address: "10.213.0.14", hostname: address}
      worker2: {kind: bareMetal, address: "10.213.0.15", hostname: address}
    frameworks: {marathon: {roles: [services]}, metronome: {roles: [jobs]}} # their logins and roles in Mesos
    # Marathon and Metronome are optional. Mesosphere's downloads of both are gone, so each needs a source that you can reach.
    # That is an `image`, or a `tarball` or `packageFile` at a URL or in this folder (docs/systems.md).
    # After you remove the #, `pulumi-mesos pin` fetches each source and adds its checksum.
    # Marathon runs the apps in apps/, and a load balancer serves them. Release builds need it too.
    marathon:
      members: [mesos1]
      tls: {issuer: site}
      package: {name: marathon-stand-in}
      program: /usr/bin/marathon-stand-in
    apps: [apps]
    loadBalancer: {hosts: [mesos1]}
    # Only the jobs in jobs/ need Metronome. Nobody publishes it any more, so this must be an archive that you have kept or built.
    # It has no password; `access` limits who may connect:
    metronome:
      members: [mesos1]
      tls: {issuer: site}
      package: {name: metronome-stand-in}
      program: /usr/bin/metronome-stand-in
      javaOptions: [-DoldestRelease]
    jobs: [jobs]
    # The site's own authority signs the certificates for each `tls`, and `up` renews them: run it at least every three weeks.
    certificates: {authority: {protect: false}} # set it to true once browsers or scripts trust the authority
    pages: {tls: {mode: required}} # of campaigns, builds and frameworks; docs/logins.md adds a domain and logins
    zookeeper:
      members: {mesos1: 1, mesos2: 2, mesos3: 3}
      tls: {mode: required}
    masters:
      members: ["mesos[1-3]"]
      tls: {mode: offered} # `required` also refuses plain text, which Docker's executors need
    pools:
      work:
        hosts: ["worker[1-2]"]
        # For apps in Docker containers; these are the packages of Debian 12 and Ubuntu:
        # containerizers: [docker, mesos]
        # packages: [docker.io, apparmor, ca-certificates]
        resources: {cpus: 4, memMiB: 8192, diskMiB: 20480} # of one agent
        systemdSupport: false # the hosts are containers
    reservations:
      databases:
        pool: work
        role: services
        resources: {cpus: 0.3, diskMiB: 200}
        volumes: {db: {sizeMiB: 80}}
encryptionsalt: v1:7mdTVPXiYcQ=:v1:NAZHxpQTbdJSZk7G:VL6ZeqJ95+s4pePGGMnoCNnD5eHh+A==
