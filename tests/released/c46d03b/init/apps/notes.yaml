# An app with a persistent volume.
id: /notes
cmd: date >>data/starts && exec sleep 86400
cpus: 0.1
mem: 32
upgradeStrategy: {minimumHealthCapacity: 0, maximumOverCapacity: 0}
container: {type: MESOS, volumes: [{containerPath: data, mode: RW, persistent: {size: 10}}]}
