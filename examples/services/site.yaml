# A web app behind the load balancer, and a scheduled job.

frameworks:
  marathon: {roles: [services]}
  metronome: {roles: [jobs]}
marathon: {members: [bm1]}
metronome: {members: [bm2]}
loadBalancer: {hosts: [bm3]}
apps: [lab-work/services/apps] # every file in these folders is deployed
jobs: [lab-work/services/jobs]
