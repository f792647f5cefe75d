# The agents of a DDS session.

frameworks:
  dds: {roles: [dds]}
pools:
  relval:
    setup:
      - name: dds-session # on a real site, a physicist starts the session
        scriptFile: lab-work/dds/session.sh
        environment: {SOURCE: "http://10.213.0.1:8213/dds"}
workloads:
  dds:
    members: [bm6]
    tools: {setup: /opt/dds/DDS_env.sh}
    sessions:
      reconstruction:
        package: /srv/dds/DDSWorker.sh
        commander: 10.213.0.16
        agents: 2
        slots: 2
        cpus: 0.2
        memMiB: 128
        diskMiB: 500
