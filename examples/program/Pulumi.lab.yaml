config:
  pulumi-mesos:site:
    cluster: dev
    ssh:
      user: root
      privateKeyFile: /var/lib/pulumi-mesos/lab/id_ed25519
      knownHostsFile: /var/lib/pulumi-mesos/lab/known_hosts
    distribution: {kind: apt, package: mesos}
    firewall: {admins: [10.213.0.1/32], clients: [10.213.0.1/32]} # this machine
    hosts:
      bm9: {kind: bareMetal, address: 10.213.0.19}
    zookeeper: {members: {bm9: 1}, heapMiB: 128}
    masters: {members: [bm9]}
