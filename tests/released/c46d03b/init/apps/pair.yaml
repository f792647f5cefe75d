# A pod.
id: /pair
containers:
  - {name: first, resources: {cpus: 0.1, mem: 32}, exec: {command: {shell: exec sleep 86400}}}
  - {name: second, resources: {cpus: 0.1, mem: 32}, exec: {command: {shell: exec sleep 86400}}}
scheduling: {placement: {acceptedResourceRoles: ["*"]}}
