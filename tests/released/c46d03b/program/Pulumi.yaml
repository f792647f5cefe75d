name: site-from-components
description: A Mesos site from single components
runtime: nodejs
plugins:
  providers:
    - name: mesos
      path: node_modules/pulumi-mesos/bin/plugin
