/** A cluster as somebody has set it up by hand: other paths, names and units than the product's, and a login only in ZooKeeper. */
import { addressOf, AGENTS, on, QUORUM } from "./hosts";

const servers = QUORUM.map((host) => `${addressOf(host)}:2181`).join(",");
export const FOREIGN_PASSWORD = "the-password-of-the-old-masters";
const zk = `zk://keeper:${FOREIGN_PASSWORD}@${servers}/old`;
const jars = ["zookeeper", "slf4j-log4j12", "log4j-1.2"].map((name) => `/usr/share/java/${name}.jar`).join(":");

export const foreignName = (host: string): string => `${host}.old.example.org`;

/** With systemd's default KillMode, which would end an agent's tasks when the unit stops. */
const startUnit = (host: string, name: string, command: string): Promise<string> =>
    on(
        host,
        `cat >/lib/systemd/system/${name}.service && systemctl daemon-reload && systemctl -q enable --now ${name}`,
        `[Service]\nExecStart=${command}\nRestart=always\nRestartSec=2\nDelegate=true\n[Install]\nWantedBy=multi-user.target\n`,
    );

const startInShell = (host: string, command: string): Promise<string> =>
    on(host, `setsid -f ${command} >>/var/log/old.log 2>&1 </dev/null`);

async function startServer(host: string, index: number): Promise<void> {
    const members = QUORUM.map((member, position) => `server.${position + 11}=${addressOf(member)}:2999:3999\n`);
    const config = `tickTime=1000\ninitLimit=20\nsyncLimit=10\ndataDir=/srv/old/zk\nclientPort=2181\nadmin.enableServer=false\n${members.join("")}`;
    await on(host, `mkdir -p /srv/old/zk && echo ${index + 11} >/srv/old/zk/myid && cat >/srv/old/zoo.cfg`, config);
    const java = `/usr/bin/java -Xmx128m -cp ${jars} org.apache.zookeeper.server.quorum.QuorumPeerMain /srv/old/zoo.cfg`;
    await (index === 0 ? startInShell(host, java) : startUnit(host, "old-ensemble", java));
    const flags = `--ip=${addressOf(host)} --hostname=${host} --zk=${zk} --quorum=2 --work_dir=/srv/old/master`;
    await startUnit(host, index === 0 ? "mesos-master" : "old-master", `/usr/sbin/mesos-master ${flags}`);
}

/** Memory and disk are what the agent detects. */
async function startAgent(host: string, index: number): Promise<void> {
    const flags = `--ip=${addressOf(host)} --hostname=${foreignName(host)} --master=${zk} --work_dir=/srv/old/agent --resources=cpus:3 --no-systemd_enable_support`;
    const command = `/usr/bin/env "MESOS_ATTRIBUTES=rack:old;slots:4;ids:[1-3,7-9]" /usr/sbin/mesos-agent ${flags}`;
    await (index === 0 ? startInShell(host, command) : startUnit(host, "mesos-slave", command));
}

/** The hosts must have the packages, and run nothing. */
export async function startForeignCluster(): Promise<void> {
    await Promise.all([...QUORUM.map(startServer), ...AGENTS.map(startAgent)]);
}
