// The same work without us: the texts of a plan put on the hosts by one shell script per host, and by an Ansible playbook
// as a competent administrator writes it, with Ansible's default settings.
import { mkdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { bundle, projectDir, scratch } from "./lib.mjs";

const { fillContent, makeValues } = createRequire(import.meta.url)(
    bundle("tests/bench/contents.ts", join(scratch("contents"), "contents.cjs")),
);

/** The plan's secrets and certificates. They are made before the clock starts. */
export const makeSecrets = makeValues;

const fill = (text, secrets) => fillContent(text, secrets, projectDir);

/** Host → its services, in the order in which they are set up: firewall, ZooKeeper, master, agent. */
function services(plan) {
    const agents = plan.pools.flatMap((pool) => pool.agents);
    const all = [...plan.firewalls, ...plan.zookeeper.members, ...plan.masters.members, ...agents];
    const hosts = new Map();
    for (const spec of all) hosts.set(spec.host, [...(hosts.get(spec.host) ?? []), spec]);
    return hosts;
}

const quote = (text) => `'${text.replaceAll("'", "'\\''")}'`;

const FUNCTIONS = `set -eu; export DEBIAN_FRONTEND=noninteractive LC_ALL=C
pkgs() { miss=; for p; do [ "$(dpkg-query -Wf '\${db:Status-Status}' "$p" 2>/dev/null)" = installed ] || miss="$miss $p"; done
  [ -z "$miss" ] || { apt-get -q update; apt-get -qy --no-install-recommends install $miss; echo "changed: packages$miss"; }; }
dir() { [ "$(stat -c '%04a %U %G' "$1" 2>/dev/null)" = "$2 $3 $4" ] || { install -d -m "$2" -o "$3" -g "$4" "$1"; echo "changed: $1"; }; }
put() { # put PATH MODE OWNER GROUP, content on stdin; true when it was changed
  mkdir -p "\${1%/*}"; t=$(mktemp "$1.XXXX"); cat >"$t"
  if cmp -s "$t" "$1" && [ "$(stat -c '%04a %U %G' "$1")" = "$2 $3 $4" ]; then rm "$t"; return 1; fi
  chmod "$2" "$t"; chown "$3:$4" "$t"; mv "$t" "$1"; echo "changed: $1"; }
`;

/** Masters begin a new registry only with this mark. */
const markRegistry = (workDir) =>
    `test -d ${workDir}/replicated_log || install -D /dev/null ${workDir}/replicated_log/may-initialize`;

function serviceScript(spec, secrets) {
    const [unit] = Object.keys(spec.units);
    const lines = ["restart= reload="];
    lines.push(`pkgs ${spec.packages.map(({ name }) => name).join(" ")}`);
    for (const { name, home } of spec.users)
        lines.push(
            `id -u ${name} >/dev/null 2>&1 || { useradd -r -U -M ${home ? `-d ${home} ` : ""}-s /usr/sbin/nologin ${name}; echo "changed: user ${name}"; }`,
        );
    for (const [path, { mode, owner, group }] of Object.entries(spec.directories))
        lines.push(`dir ${path} ${mode} ${owner} ${group}`);
    for (const [path, file] of Object.entries(spec.files)) {
        const text = fill(file.content, secrets);
        const restart = spec.units[unit].restartOn.includes(path) ? "&& restart=1 || :" : "&& reload=1 || :";
        const body = text.endsWith("\n")
            ? `<<'END_OF_TEXT' ${restart}\n${text}END_OF_TEXT`
            : `< <(printf %s ${quote(text)}) ${restart}`;
        lines.push(`put ${path} ${file.mode} ${file.owner} ${file.group} ${body}`);
    }
    if (spec.service.kind === "mesosMaster") lines.push(markRegistry(spec.service.workDir));
    lines.push(`if [ "$restart$reload" ]; then systemctl daemon-reload; fi
systemctl is-enabled -q ${unit} || systemctl -q enable ${unit}
if ! systemctl is-active -q ${unit}; then systemctl start ${unit}; echo "changed: ${unit} started"
elif [ "$restart" ]; then ${spec.service.kind === "mesosAgent" ? `systemctl restart ${unit}` : `echo "restart ${unit}"`}; fi`);
    return lines.join("\n");
}

/** Shell functions for the health that the plugin waits for: every follower in sync, every master up, every agent registered. */
function healthFunctions({ zookeeper, masters, pools }) {
    const names = ({ members }) => members.map(({ host }) => host).join(" ");
    const addresses = [...zookeeper.members, ...masters.members].map(
        ({ host, connection }) => `[${host}]=${connection.address}`,
    );
    return `declare -A address=(${addresses.join(" ")})
zk() { { echo $2 >&3; cat <&3; } 3<>/dev/tcp/\${address[$1]}/2181; } 2>/dev/null
metrics() { curl -fs -K operator.curl --cacert authority.pem https://\${address[$1]}:5050/metrics/snapshot; }
zk_leads() { zk $1 srvr | grep -q '^Mode: leader'; }
master_leads() { metrics $1 | grep -q 'elected":1'; }
zk_in_sync() {
  for m in ${names(zookeeper)}; do zk $m srvr | grep -q ^Mode || return 1; done
  for m in ${names(zookeeper)}; do zk $m mntr; done | grep -q '^zk_synced_followers.${zookeeper.members.length - 1}'
}
agents_registered() {
  all=; for m in ${names(masters)}; do all="$all$(metrics $m)" || return 1; done
  grep -q 'slaves_active":${pools.flatMap(({ agents }) => agents).length}\\b' <<<"$all"
}
leader_last() { last=; while read -r m; do if $1 $m </dev/null; then last=$m; else echo $m; fi; done; echo $last; }
await() { for i in $(seq 600); do $1 && return; sleep .2; done; echo "timed out: $1"; exit 1; }`;
}

/** Writes the scripts; @returns the arguments of the one command that an administrator calls */
export function sshScripts(dir, plan, secrets, settings) {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    const hosts = services(plan);
    for (const [host, specs] of hosts)
        writeFileSync(
            join(dir, `${host}.sh`),
            [FUNCTIONS, ...specs.map((spec) => serviceScript(spec, secrets))].join("\n") + "\n",
            { mode: 0o600 },
        );
    const { principal, secret } = plan.operator;
    writeFileSync(join(dir, "operator.curl"), `user = "${principal}:${secrets[secret]}"\n`, { mode: 0o600 });
    writeFileSync(join(dir, "authority.pem"), secrets.authorities);
    // All hosts at once; a quorum's members that have to restart then do so one by one, the leader last.
    const all = join(dir, "all.sh");
    writeFileSync(
        all,
        `#!/bin/bash
cd ${quote(dir)}; S="ssh -F ${settings.sshConfig}"; fail=0; pids=
for h in ${[...hosts.keys()].join(" ")}; do $S $h bash -s <$h.sh >$h.out 2>$h.err & pids="$pids $!"; done
for p in $pids; do wait $p || fail=1; done
[ $fail = 0 ] || { tail -n 5 *.err; exit 1; }
grep -q . *.out || exit 0
${healthFunctions(plan)}
for h in $(grep -lx "restart zookeeper.service" *.out | sed 's/.out$//' | leader_last zk_leads); do
  $S $h systemctl restart zookeeper; await zk_in_sync
done
for h in $(grep -lx "restart mesos-master.service" *.out | sed 's/.out$//' | leader_last master_leads); do
  $S $h systemctl restart mesos-master; await agents_registered
done
await zk_in_sync; await agents_registered
cat *.out
`,
        { mode: 0o700 },
    );
    return ["bash", all];
}

const PLAY = (group, facts) => `- hosts: ${group}
  gather_facts: ${facts}
  vars: {s: "{{ ${group} }}"}
  tasks:
    - {name: packages, ansible.builtin.apt: {name: "{{ s.packages }}", update_cache: true, cache_valid_time: 3600, install_recommends: false}}
    - name: users
      ansible.builtin.user: {name: "{{ item.name }}", system: true, home: "{{ item.home | default(omit) }}", shell: /usr/sbin/nologin, create_home: false}
      loop: "{{ s.users }}"
    - name: directories
      ansible.builtin.file: {path: "{{ item.path }}", state: directory, mode: "{{ item.mode }}", owner: "{{ item.owner }}", group: "{{ item.group }}"}
      loop: "{{ s.directories }}"
    - name: files
      ansible.builtin.copy: {src: "{{ item.src }}", dest: "{{ item.path }}", mode: "{{ item.mode }}", owner: "{{ item.owner }}", group: "{{ item.group }}"}
      loop: "{{ s.files }}"
      loop_control: {label: "{{ item.path }}"}
      notify: restart
    - {name: registry, ansible.builtin.shell: {cmd: "{{ s.mark }}", creates: "{{ s.registry }}"}, when: s.mark is defined}
    - {name: service, ansible.builtin.systemd: {name: "{{ s.unit }}", enabled: true, state: started, daemon_reload: true}, register: service}
  handlers:
    - name: restart
      ansible.builtin.shell: "{{ s.restart }}"
      throttle: ${group === "agents" ? 0 : 1}
      when: service is not changed
`;

const RESTART = {
    firewalls: "systemctl restart 'pulumi-mesos-firewall-*'",
    zookeeper:
        "systemctl restart zookeeper; for i in $(seq 300); do echo srvr | nc -w 1 localhost 2181 2>/dev/null | grep -q ^Mode && exit 0; sleep .2; done; exit 1",
    masters:
        "systemctl restart mesos-master; for i in $(seq 300); do curl -fso /dev/null --cacert /etc/mesos/master-tls-authorities.pem https://$(hostname):5050/health && exit 0; sleep .2; done; exit 1",
    agents: "systemctl restart mesos-agent",
};

/** Ansible's `copy` creates no folders, and the plan does not list those of drop-ins and their programs. */
function listDirectories({ directories, files }) {
    const dropIns = Object.keys(files)
        .map((path) => dirname(path))
        .filter((path) => path.startsWith("/etc/systemd/system/") || path === "/usr/local/lib/pulumi-mesos")
        .map((path) => [path, { mode: "0755", owner: "root", group: "root" }]);
    return Object.entries({ ...Object.fromEntries(dropIns), ...directories }).map(([path, d]) => ({ path, ...d }));
}

/** Writes playbook, inventory and files; @returns the arguments after `ansible-playbook` */
export function ansibleSite(dir, plan, secrets, settings) {
    const groups = {
        firewalls: plan.firewalls,
        zookeeper: plan.zookeeper.members,
        masters: plan.masters.members,
        agents: plan.pools.flatMap(({ agents }) => agents),
    };
    const children = {};
    const hostvars = {};
    for (const [group, specs] of Object.entries(groups)) {
        children[group] = { hosts: Object.fromEntries(specs.map(({ host }) => [host, {}])) };
        for (const spec of specs) {
            const files = Object.entries(spec.files).map(([path, { content, mode, owner, group: g }]) => {
                const src = join(dir, "files", spec.host, path);
                mkdirSync(dirname(src), { recursive: true, mode: 0o700 });
                writeFileSync(src, fill(content, secrets), { mode: 0o600 });
                return { path, src, mode, owner, group: g };
            });
            hostvars[spec.host] = {
                ...hostvars[spec.host],
                ansible_host: spec.connection.address,
                ansible_user: "root",
                ansible_ssh_private_key_file: settings.key,
                ansible_ssh_common_args: `-o UserKnownHostsFile=${settings.knownHosts}`,
                ansible_python_interpreter: "/usr/bin/python3",
                [group]: {
                    packages: spec.packages.map(({ name }) => name),
                    users: spec.users,
                    files,
                    unit: Object.keys(spec.units)[0],
                    restart: RESTART[group],
                    directories: listDirectories(spec),
                    ...(group === "masters" && {
                        mark: markRegistry(spec.service.workDir),
                        registry: `${spec.service.workDir}/replicated_log`,
                    }),
                },
            };
        }
    }
    writeFileSync(join(dir, "hosts.json"), JSON.stringify({ all: { hosts: hostvars, children } }), { mode: 0o600 });
    // Facts once a host: all hosts have a firewall.
    const plays = Object.keys(groups).map((group) => PLAY(group, group === "firewalls"));
    writeFileSync(join(dir, "site.yml"), plays.join(""));
    writeFileSync(join(dir, "ansible.cfg"), "[defaults]\n");
    return ["-i", join(dir, "hosts.json"), join(dir, "site.yml")];
}
