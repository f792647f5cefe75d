"""Finds what a host already runs: ZooKeeper, Mesos masters and agents, with their settings. It changes nothing.

The answer is `RunningServer` of site/takeover/runningServer.ts. It contains no secrets: of most flags, only the name."""
import os
import re
import socket
import struct
import threading
import time

from host_base import read_bytes, run, sha256
from host_units import process_start, read_stamp

PUBLIC_FLAGS = re.compile(
    r"(authenticate.*|cgroups_(root|enable_cfs)|cluster|containerizers|domain|hostname|image_providers|isolation|launcher"
    r"|(launcher|runtime|work)_dir|master|port|quorum|switch_user|systemd_enable_support|zk|enforce_container_disk_quota"
    r"|clientPort|dataDir|dataLogDir|initLimit|server\.\d+|sslQuorum|portUnification|syncLimit|tickTime)$")
RESOLVE_SEC = 3


def read_text(path):
    try:
        return (read_bytes(path) or b"").decode(errors="replace")
    except OSError:
        return ""


def parse_pairs(lines):
    pairs = (line.partition("=") for line in lines if not line.lstrip().startswith("#"))
    return {name.strip(): value.strip() for name, equals, value in pairs if equals}


def decode_message(data):
    """The fields of a protocol buffer: lists of numbers and bytes, by field number."""
    fields, position = {}, 0

    def read_varint():
        nonlocal position
        value = shift = 0
        while True:
            byte, position = data[position], position + 1
            value, shift = value | (byte & 127) << shift, shift + 7
            if byte < 128:
                return value

    while position < len(data):
        number, wire_type = divmod(read_varint(), 8)
        if wire_type == 0:
            value = read_varint()
        else:
            size = {1: 8, 5: 4}.get(wire_type) or read_varint()
            value, position = data[position:position + size], position + size
        fields.setdefault(number, []).append(value)
    return fields


def nested_field(data, *numbers):
    for number in numbers:
        data = decode_message(data).get(number, [b""])[-1]
    return data


def decode_value(data):
    """The scalar, ranges or text of a Resource or an Attribute."""
    if nested_field(data, 3):
        return struct.unpack("<d", nested_field(data, 3, 1))[0]
    ranges = [[nested_field(one, 1), nested_field(one, 2)] for one in decode_message(nested_field(data, 4)).get(1, [])]
    return ranges or nested_field(data, 5, 1).decode()


def decode_disk(data):
    """Type and root of the `disk.source` of a Resource; None if it has none."""
    for number, kind in ((2, "path"), (3, "mount")):
        root = nested_field(data, 7, 3, number, 1)
        if root:
            return {"type": kind, "path": root.decode()}
    return None


def read_registration(work_dir):
    """The SlaveInfo (include/mesos/mesos.proto) that an agent compares its flags with when it restarts.

    Unlike the flags, it also has what the agent has detected by itself. The file begins with the message's length."""
    data = (read_bytes(work_dir + "/meta/slaves/latest/slave.info") or b"")[4:]
    if not data:
        return None
    fields = decode_message(data)
    region, zone = (nested_field(data, 10, 1, number, 1).decode() for number in (1, 2))
    return {
        "hostname": nested_field(data, 1).decode(),
        "resources": [{"name": nested_field(one, 1).decode(), "value": decode_value(one), "disk": decode_disk(one),
                       "role": (nested_field(one, 13, 3) or nested_field(one, 6) or b"*").decode()} for one in fields.get(3, [])],
        "attributes": {nested_field(one, 1).decode(): decode_value(one) for one in fields.get(5, [])},
        "domain": {"region": region, "zone": zone} if region else None,
    }


def mesos_flags(argv, environment):
    """As Mesos reads them: the command line wins over the environment, and a value may name a file."""
    flags = {name[6:].lower(): value or "true" for name, value in environment.items() if name.startswith("MESOS_")}
    for negation, name, value in re.findall(r"\0--(no-)?(\w+)(?:=([^\0]*))?", "\0".join(argv)):
        flags[name] = "false" if negation else value or "true"
    return {name: read_text(value[7:]).strip() if value.startswith("file://") else value for name, value in flags.items()}


def zookeeper_flags(pid, argv):
    flags = parse_pairs(read_text(os.path.join("/proc/%d/cwd" % pid, argv[-1])).splitlines())
    return {**flags, **parse_pairs(read_text(flags.get("dynamicConfigFile", "")).splitlines())}


def parent_of(pid):
    found = re.search(r"^PPid:\s*(\d+)", read_text("/proc/%d/status" % pid), re.M)
    return int(found.group(1)) if found else 0


def find_owner(pid):
    """The unit that exists to run the process, or else the program that would start it again."""
    found = re.search(r"^\d+:(?:name=systemd)?:.*/([^/\n]+\.service)$", read_text("/proc/%d/cgroup" % pid), re.M)
    unit = found and found.group(1)
    if unit and (re.search("mesos|zookeeper", unit) or run("systemctl", "show", "-p", "MainPID", unit)[1] == "MainPID=%d\n" % pid):
        return {"unit": unit}
    parent = read_text("/proc/%d/comm" % parent_of(pid)).strip()
    return {} if parent_of(pid) <= 1 or re.match(r"(\w*sh|sudo|su|systemd|tmux.*|screen)$", parent) else {"supervisor": parent}


def server_kind(argv):
    name = os.path.basename(argv[0])
    if name == "java" and any(word.endswith((".QuorumPeerMain", ".ZooKeeperServerMain")) for word in argv):
        return "zookeeper"
    return {"mesos-master": "mesosMaster", "mesos-agent": "mesosAgent", "mesos-slave": "mesosAgent"}.get(re.sub("^lt-", "", name))


def list_pids():
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]


def read_environment(pid):
    return parse_pairs(read_text("/proc/%d/environ" % pid).split("\0"))


def describe_server(pid, kind, argv, environment):
    flags = zookeeper_flags(pid, argv) if kind == "zookeeper" else mesos_flags(argv, environment)
    login = flags.get("zk", "").rpartition("@")[0]
    server = {
        "kind": kind, "pid": pid, "started": process_start(pid), **find_owner(pid),
        "program": argv[0] if os.path.isabs(argv[0]) else os.path.realpath("/proc/%d/exe" % pid),
        "flags": {name: re.sub("^zk://.*@", "zk://", value) for name, value in flags.items() if PUBLIC_FLAGS.match(name)},
        "otherFlags": sorted(name for name in flags if not PUBLIC_FLAGS.match(name)),
        # A login without a colon may be a password.
        "loginUser": next(iter(re.findall("^zk://([^:]*):", login)), None),
        "loginDigest": sha256(login.encode()) if login else None,
        "hasTls": environment.get("LIBPROCESS_SSL_ENABLED") in ("1", "true") or flags.get("sslQuorum") == "true",
    }
    if kind == "zookeeper":
        server["flags"]["myid"] = read_text(flags.get("dataDir", "") + "/myid").strip() or "1"
        paths = [value for option, value in zip(argv, argv[1:]) if option in ("-cp", "-classpath")]
        server["classPath"] = paths[-1] if paths else environment.get("CLASSPATH", "")
    if kind == "mesosAgent":
        server["registration"] = read_registration(flags.get("work_dir", ""))
        server["hasExecutors"] = any("MESOS_EXECUTOR_ID" in read_environment(other) for other in list_pids())
    return server


def find_servers():
    """The oldest first, because a child that was just forked looks like its parent. Tasks are left out."""
    servers = []
    for pid in list_pids():
        argv = read_text("/proc/%d/cmdline" % pid).rstrip("\0").split("\0")
        kind = server_kind(argv)
        environment = read_environment(pid) if kind else {}
        if kind and "MESOS_SANDBOX" not in environment:
            servers.append(describe_server(pid, kind, argv, environment))
    return sorted((server for server in servers if server["started"]), key=lambda server: server["started"])


def listening_ports():
    table = read_text("/proc/net/tcp") + read_text("/proc/net/tcp6")
    return sorted({int(port, 16) for port in re.findall(r"^ *\d+: \w+:(\w+) \S+ 0A ", table, re.M)})


def unresolved_names(names):
    """Asks for all at once: without a name server, each answer takes many seconds."""
    resolved = set()

    def resolve(name):
        try:
            socket.getaddrinfo(name, None)
            resolved.add(name)
        except OSError:
            pass

    threads = [threading.Thread(target=resolve, args=(name,), daemon=True) for name in names]
    deadline = time.monotonic() + RESOLVE_SEC
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(0, deadline - time.monotonic()))
    return [name for name in names if name not in resolved]


def survey(units, names):
    """What the preflight needs besides `inspect`. Servers matter only until one of the units was started by the plugin."""
    found = {"unresolved": unresolved_names(names)}
    if units and not any(map(read_stamp, units)):
        found.update(servers=find_servers(), ports=listening_ports())
    return found
