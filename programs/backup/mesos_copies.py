"""Copies the state of ZooKeeper or of the Mesos masters, and verifies each copy with a real server that starts from it.

`settings` describe the part and where its data is; they hold no secret. Standard library of Python
3.6 only, because a new host may have nothing else.
"""
import base64
import contextlib
import io
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.error
import urllib.request
from typing import IO, List

from mesos_mounts import require_mounted

START_SEC = 60
ATTEMPTS = 3
BLOCK_BYTES = 4096
# At each read, a tar stream copies all that it has decompressed in advance, which is 10 MiB if the data is zeros.
CHUNK_BYTES = 1024 * BLOCK_BYTES


class Refused(Exception):
    """Nothing was changed."""


def find_free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def ask_zookeeper(port, word):
    """The answer to a four-letter word; "" if there is none."""
    try:
        with socket.create_connection(("127.0.0.1", port), 3) as peer:
            peer.settimeout(3)
            peer.sendall(word.encode())
            with peer.makefile("rb") as answer:
                return answer.read().decode(errors="replace")
    except OSError:
        return ""


def search(pattern, text):
    match = re.search(pattern, text, re.M)
    return match.group(1) if match else None


def is_active(unit):
    result = subprocess.run(["systemctl", "is-active", "--quiet", unit], check=False)
    # 3: not running; 4: no such unit. Any other failure says nothing about the unit.
    if result.returncode in (3, 4):
        return False
    result.check_returncode()
    return True


def list_names(path: str) -> List[str]:
    """A folder that does not exist is empty. One that cannot be read is an error."""
    try:
        return os.listdir(path)
    except FileNotFoundError:
        return []


def list_files(path):
    """Sizes and times of a directory's files by name. They show whether it has changed."""
    files = {}
    for name in list_names(path):
        try:
            status = os.stat(os.path.join(path, name))
            files[name] = (status.st_size, status.st_mtime_ns)
        except FileNotFoundError:
            pass  # A server has removed it meanwhile.
    return files


def write_sparse(source: IO[bytes], out: IO[bytes]) -> None:
    """Blocks of zeros take no space on disk. ZooKeeper, for one, allocates 64 MiB for each log."""
    for chunk in iter(lambda: source.read(CHUNK_BYTES), b""):
        for start in range(0, len(chunk), BLOCK_BYTES):
            block = chunk[start:start + BLOCK_BYTES]
            if block == bytes(len(block)):
                out.seek(len(block), os.SEEK_CUR)
            else:
                out.write(block)
    out.truncate()


def empty_folder(path):
    for name in os.listdir(path):
        os.remove(os.path.join(path, name))


@contextlib.contextmanager
def run_server(command, folder, read, error, environment=None):
    """Runs a server during a `with` block, which gets the first result of `read` that is not None. Without one, raises `error` and the log."""
    log = f"{folder}/log"
    end = time.monotonic() + START_SEC
    with open(log, "wb") as out, subprocess.Popen(command, stdout=out, stderr=out, cwd=folder, env=environment) as server:
        try:
            answer = read()
            while answer is None:
                if server.poll() is not None or time.monotonic() > end:
                    with open(log, encoding="utf8", errors="replace") as text:
                        lines = text.read().strip().splitlines()
                    raise ValueError(f"{error}: " + " | ".join(lines[-4:])[-800:])
                time.sleep(0.1)
                answer = read()
            yield answer
        finally:
            server.kill()


# ------------------------------------------------------------------------------------------------ ZooKeeper


def zxid_of(name):
    return int(name.split(".", 1)[1], 16)


def select_zookeeper_files(names):
    """The two latest snapshots, every log with changes that the older one lacks, and the epochs."""
    snapshots = sorted((name for name in names if re.fullmatch(r"snapshot\.[0-9a-f]+", name)), key=zxid_of)[-2:]
    logs = sorted((name for name in names if re.fullmatch(r"log\.[0-9a-f]+", name)), key=zxid_of)
    first = zxid_of(snapshots[0]) if snapshots else 0
    # The last log before the snapshot may continue after it.
    earlier = [name for name in logs if zxid_of(name) <= first][-1:]
    later = [name for name in logs if zxid_of(name) > first]
    return snapshots + earlier + later + [name for name in ("acceptedEpoch", "currentEpoch") if name in names]


def verify_zookeeper(settings, copy):
    """Starts a single ZooKeeper server from the copy. Returns its last transaction and its top-level nodes."""
    with tempfile.TemporaryDirectory(prefix="mesos-rescue-", dir="/var/tmp") as work:
        shutil.copytree(copy, f"{work}/data/version-2")
        port = find_free_port()
        with open(f"{work}/zoo.cfg", "w", encoding="utf8") as out:
            out.write(f"tickTime=2000\ndataDir={work}/data\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
                      "admin.enableServer=false\n4lw.commands.whitelist=srvr\n")
        java = ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.net.preferIPv4Stack=true", "-cp", settings["classPath"]]
        command = [*java, "org.apache.zookeeper.server.ZooKeeperServerMain", f"{work}/zoo.cfg"]

        def read_status():
            status = ask_zookeeper(port, "srvr")
            return status if "Zxid" in status else None

        with run_server(command, work, read_status, "ZooKeeper does not start from the copy") as status:
            client = subprocess.run([*java, "org.apache.zookeeper.ZooKeeperMain", "-server", f"127.0.0.1:{port}", "ls", "/"],
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE, encoding="utf8", errors="replace", timeout=60, check=False, cwd=work)
        top = search(r"^\[(.*)\]$", client.stdout)
        if top is None:
            raise ValueError("ZooKeeper starts from the copy, but cannot list its nodes: " + client.stderr.strip()[-300:])
        return {"zxid": search(r"^Zxid: (0x[0-9a-f]+)", status), "nodes": int(search(r"^Node count: (\d+)", status)), "top": sorted(top.split(", "))}


def copy_zookeeper(settings, copy):
    source = data_folder(settings)
    zxid = search(r"^Zxid: (0x[0-9a-f]+)", ask_zookeeper(settings["clientPort"], "srvr"))
    if zxid is None and not settings.get("survivor"):
        raise Refused("ZooKeeper does not serve on this host")
    paths = list_data(settings)
    names = select_zookeeper_files(list(paths))
    if not any(name.startswith(("snapshot.", "log.")) for name in names):
        raise Refused(f"{source} has no data")
    for name in names:
        shutil.copy2(paths[name], copy)
    facts = verify_zookeeper(settings, copy)
    # Its upper half is the epoch, which grows with each election: as one number, a later zxid is always greater.
    if zxid is not None and int(facts["zxid"], 16) < int(zxid, 16):
        raise ValueError(f"the copy ends at {facts['zxid']}, but the ensemble was already at {zxid}")
    missing = [path for path in settings["paths"] if path.strip("/").split("/")[0] not in facts["top"]]
    if missing:
        raise ValueError("the copy lacks " + ", ".join(missing))
    return facts


# ------------------------------------------------------------------------------------------------ the masters' registry


# Why requests have failed, the latest last.
failed_requests = []


def get_json(url, login=None, authorities=None):
    """None without a valid answer. `authorities` is a file with the certificates that an https server's must be signed by."""
    request = urllib.request.Request(url)
    if login:
        request.add_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
    try:
        context = ssl.create_default_context(cafile=authorities) if authorities else None
        # The host's web proxy may not reach the site, and must not see the password.
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
        with opener.open(request, timeout=5) as answer:
            return json.load(answer)
    except (urllib.error.URLError, OSError, ValueError) as error:
        failed_requests.append(f"{url}: {error}")
        return None


def registry_facts(registry):
    """The contents that a restore must bring back, without times and the master's own name."""
    def ids(field):
        return sorted(agent["id"]["value"] for agent in registry.get(field, {}).get("slaves", []))

    agents = [agent["info"] for agent in registry.get("slaves", {}).get("slaves", [])]
    return {
        "agents": sorted(({"id": info["id"]["value"], "hostname": info.get("hostname", "")} for info in agents), key=lambda agent: agent["id"]),
        "unreachable": ids("unreachable"),
        "gone": ids("gone"),
        "quotas": sorted(quota.get("role", "") for quota in registry.get("quota_configs", [])),
        "weights": {weight["info"]["role"]: weight["info"]["weight"] for weight in registry.get("weights", [])},
        "windows": sum(len(schedule.get("windows", [])) for schedule in registry.get("schedules", [])),
    }


def read_login(settings):
    try:
        with open(settings["credentials"], encoding="utf8") as text:
            for credential in json.load(text)["credentials"]:
                if credential["principal"] == settings["principal"]:
                    return f"{credential['principal']}:{credential['secret']}"
    except (OSError, ValueError, KeyError):
        pass
    return None


def ask_master(settings, path):
    """The answer of this host's master, or None. With the TLS mode "offered" it may still speak plain text."""
    address, login = f"{settings['address']}:{settings['port']}{path}", read_login(settings)
    tls = settings.get("tls")
    if tls:
        answer = get_json(f"https://{address}", login, tls["authorities"])
        if answer is not None or tls["mode"] != "offered":
            return answer
    return get_json(f"http://{address}", login)


def leads_masters(settings):
    return (ask_master(settings, "/metrics/snapshot") or {}).get("master/elected") == 1


def find_master(planned):
    """An installation of clusterd has its master in bin or in sbin, and the stack file need not say which."""
    other = os.path.join(os.path.dirname(os.path.dirname(planned)), "sbin", os.path.basename(planned))
    return other if os.path.exists(other) and not os.path.exists(planned) else planned


def verify_registry(settings, copy):
    """Starts a single master from the copy, on the loopback address and without ZooKeeper. Returns what it reads."""
    with tempfile.TemporaryDirectory(prefix="mesos-rescue-", dir="/var/tmp") as work:
        shutil.copytree(copy, f"{work}/replicated_log")
        port = find_free_port()
        command = [find_master(settings["program"]), "--ip=127.0.0.1", f"--port={port}", f"--work_dir={work}", "--registry=replicated_log",
                   "--log_auto_initialize=false", "--hostname=localhost", "--no-hostname_lookup"]
        environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}
        with run_server(command, work, lambda: get_json(f"http://127.0.0.1:{port}/registrar(1)/registry") or None,
                        "no master can read the copy", environment) as registry:
            return registry_facts(registry)


def copy_unchanged(source, copy):
    """Copies the files until none of them has changed meanwhile."""
    for _ in range(50):
        before = list_files(source)
        if not before:
            raise Refused(f"{source} has no data")
        try:
            for name in sorted(before):
                if name != "LOCK":
                    shutil.copy2(os.path.join(source, name), copy)
            if before == list_files(source):
                return
        except FileNotFoundError:
            pass
        empty_folder(copy)
        time.sleep(0.2)
    raise ValueError(f"{source} changes too quickly for a copy")


def copy_registry(settings, copy):
    def read_live():
        return ask_master(settings, "/registrar(1)/registry") if leads_masters(settings) else None

    is_survivor = settings.get("survivor")
    live = None if is_survivor else read_live()
    if live is None and not is_survivor:
        raise Refused("the master on this host is not the leader")
    copy_unchanged(data_folders(settings)[0], copy)
    facts = verify_registry(settings, copy)
    # The registry may have changed since the first reading.
    if live is not None and registry_facts(live) != facts and registry_facts(read_live() or {}) != facts:
        raise ValueError("the registry in the copy differs from the leader's")
    return facts


# ------------------------------------------------------------------------------------------------ both

UNITS = {"zookeeper": "zookeeper.service", "registry": "mesos-master.service"}


def data_folder(settings):
    if settings["part"] == "zookeeper":
        return os.path.join(settings["dataDir"], "version-2")
    return os.path.join(settings["workDir"], "replicated_log")


def data_folders(settings):
    """The data folder, followed by that of ZooKeeper's transaction logs if it is another one. A copy has all files in one folder."""
    main = data_folder(settings)
    logs = os.path.join(settings["dataLogDir"], "version-2") if "dataLogDir" in settings else main
    require_mounted(main)
    require_mounted(logs)
    return [main] if os.path.realpath(logs) == os.path.realpath(main) else [main, logs]


def list_data(settings):
    """Paths of the part's files by name."""
    return {name: os.path.join(folder, name) for folder in data_folders(settings) for name in list_files(folder)}


def has_data(settings):
    """A master that waits for a registry has a database with only LevelDB's own files, and an empty journal."""
    if settings["part"] == "zookeeper":
        return bool(list_data(settings))
    files = list_files(data_folders(settings)[0])
    return any(size and not name.startswith(("CURRENT", "LOG", "MANIFEST-")) for name, (size, _) in files.items())


def is_leader(settings):
    if settings["part"] == "zookeeper":
        return search(r"^Mode: (\S+)", ask_zookeeper(settings["clientPort"], "srvr")) in ("leader", "standalone")
    return leads_masters(settings)


def copy_verified(settings, copy):
    """Returns the facts of the copy. A copy of files that change meanwhile fails its verification, and is made again."""
    copy_part = copy_zookeeper if settings["part"] == "zookeeper" else copy_registry
    for _ in range(ATTEMPTS - 1):
        try:
            return copy_part(settings, copy)
        except ValueError as error:
            print(f"trying again: {error}", file=sys.stderr)
            empty_folder(copy)
    return copy_part(settings, copy)


def pack(settings, out):
    """Writes a verified copy to `out`, as tar.gz that begins with its facts. Returns the facts."""
    with tempfile.TemporaryDirectory(prefix="mesos-rescue-", dir="/var/tmp") as copy:
        facts = {"part": settings["part"], "cluster": settings["cluster"], "time": int(time.time()), **copy_verified(settings, copy)}
        with tarfile.open(fileobj=out, mode="w|gz", format=tarfile.PAX_FORMAT) as archive:
            text = json.dumps(facts).encode()
            header = tarfile.TarInfo("part.json")
            header.size = len(text)
            archive.addfile(header, io.BytesIO(text))
            for name in sorted(os.listdir(copy)):
                archive.add(os.path.join(copy, name), arcname=f"data/{name}", recursive=False)
        return facts
