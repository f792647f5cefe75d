id: /web
cmd: mkdir public && cd public && echo hello >index.html && exec python3 -m http.server $PORT0
cpus: 0.1
mem: 64
portDefinitions: [{name: http, port: 10000}]
labels: {HAPROXY_GROUP: external}
healthChecks: [{protocol: MESOS_HTTP, portIndex: 0, path: /, delaySeconds: 1, intervalSeconds: 5, timeoutSeconds: 4}]
