#!/usr/bin/env python3
"""Inspects, copies and restores the state of ZooKeeper or of the Mesos masters on a host.

    mesos_rescue.py VERB SETTINGS

    inspect        prints the state of the part on this host, as JSON
    pack           writes a verified copy to standard output, as tar.gz that begins with its facts
    dump           writes ZooKeeper's files to standard output, as tar.gz and without verifying them
    install        reads such a copy from standard input, and puts it where a service that does not run yet will find it
    finish         forgets that a copy was installed
    start, stop, restart
                   controls a unit or the part's service, if it is installed
    hold, release, held
                   see mesos_holds.py
    administrator  restarts ZooKeeper with an administrator, or without one
    files          prints the texts of files, as JSON
    agent          prints the id with which the agent on this host will register again, as JSON; "" if it has none
    inventory      prints the agent's /state; {} if the host has no data of an agent, null if its agent does not answer

SETTINGS is base64 of JSON and holds no secret. Standard library of Python 3.6 only, because a new host may have nothing else. Exit status 3:
refused, nothing was changed. The last line of standard error has the reason.
"""
import base64
import glob
import gzip
import json
import os
import pwd
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time

import mesos_holds
from mesos_copies import UNITS, Refused, ask_master, data_folders, failed_requests, has_data, is_active, is_leader, list_data, list_files, list_names, pack, select_zookeeper_files, write_sparse

MARKERS = "/var/lib/pulumi-mesos/restored"
# In memory: it disappears when the host restarts, at the latest.
ADMINISTRATOR = "/run/systemd/system/zookeeper.service.d/pulumi-mesos-rescue.conf"


def marker_path(settings):
    return os.path.join(MARKERS, settings["part"])


def read_marker(settings):
    """The id of the copy that an unfinished restore has installed, or ""."""
    try:
        with open(marker_path(settings), encoding="utf8") as text:
            return text.read().strip()
    except FileNotFoundError:
        return ""


def inspect(settings):
    print(json.dumps({
        "leads": is_leader(settings),
        "active": is_active(UNITS[settings["part"]]),
        "hasData": has_data(settings),
        "restored": read_marker(settings),
        **({"failedRequests": failed_requests} if failed_requests else {}),
    }))


def dump(settings: mesos_holds.Settings) -> None:
    paths = list_data(settings)
    with gzip.GzipFile(fileobj=sys.stdout.buffer, mode="wb", compresslevel=1) as out, tarfile.open(fileobj=out, mode="w|") as archive:
        for name in select_zookeeper_files(list(paths)):
            archive.add(paths[name], arcname=f"data/{name}")


def find_or_create_owner(settings):
    name = settings.get("user", "root")
    try:
        return pwd.getpwnam(name)
    except KeyError:
        # The same user as the installation of the service would create later.
        home = settings["dataDir"]
        subprocess.run(["useradd", "--system", "--user-group", "--no-create-home", "--home-dir", home, "--shell", "/usr/sbin/nologin", name], check=True)
        return pwd.getpwnam(name)


def give_to(owner, path, mode):
    os.chown(path, owner.pw_uid, owner.pw_gid)
    os.chmod(path, mode)


def unpack(archive, folder, log_folder, owner):
    """Writes the regular files directly below `data/`, and nothing else that an archive may contain."""
    for member in archive:
        name = member.name[len("data/"):]
        if not member.isfile() or not member.name.startswith("data/") or "/" in name or name.startswith("."):
            continue
        path = os.path.join(log_folder if name.startswith("log.") else folder, name)
        with open(path, "wb") as out:
            write_sparse(archive.extractfile(member), out)
            out.flush()
            os.fsync(out.fileno())
        give_to(owner, path, 0o640)


def install(settings):
    targets = data_folders(settings)
    used = [target for target in targets if list_files(target)] if has_data(settings) else []
    if used and read_marker(settings) == settings["id"]:
        sys.stdin.buffer.read()
        return
    unit = UNITS[settings["part"]]
    if used and not settings.get("replace"):
        raise Refused(f"{used[0]} already has data")
    if is_active(unit):
        if not settings.get("replace"):
            raise Refused(f"{unit} is running")
        subprocess.run(["systemctl", "stop", unit], check=True)
    owner = find_or_create_owner(settings)
    for parent in sorted(map(os.path.dirname, targets)):
        if not os.path.isdir(parent):
            os.makedirs(parent, 0o755)
            give_to(owner, parent, 0o750)
    unfinished = []
    try:
        for target in targets:
            unfinished.append(tempfile.mkdtemp(prefix=".restoring-", dir=os.path.dirname(target)))
        with tarfile.open(fileobj=sys.stdin.buffer, mode="r|gz") as archive:
            unpack(archive, unfinished[0], unfinished[-1], owner)
        for target in filter(os.path.isdir, targets):
            # Old data is never deleted: it may still be needed.
            os.rename(target, f"{target}.before-{int(time.time())}")
        # Snapshots go first and come last: after an interruption, ZooKeeper would serve old data from snapshots without their logs.
        for folder, target in reversed(list(zip(unfinished, targets))):
            give_to(owner, folder, 0o750)
            os.rename(folder, target)
    except BaseException:
        for folder in unfinished:
            shutil.rmtree(folder, ignore_errors=True)
        raise
    os.makedirs(MARKERS, 0o755, exist_ok=True)
    with open(marker_path(settings), "w", encoding="utf8") as out:
        out.write(settings["id"] + "\n")


def finish(settings):
    if os.path.exists(marker_path(settings)):
        os.remove(marker_path(settings))


def control(verb, settings):
    mesos_holds.control(verb, settings.get("unit") or UNITS[settings["part"]])


def set_administrator(settings):
    """Only an administrator can change the owner of a node whose owner's password is lost."""
    if settings["digest"]:
        os.makedirs(os.path.dirname(ADMINISTRATOR), exist_ok=True)
        option = f"-Dzookeeper.DigestAuthenticationProvider.superDigest={settings['digest']}"
        with open(ADMINISTRATOR, "w", encoding="utf8") as out:
            out.write(f'[Service]\nEnvironment="JAVA_TOOL_OPTIONS={option}"\n')
    elif os.path.exists(ADMINISTRATOR):
        os.remove(ADMINISTRATOR)
    subprocess.run(["systemctl", "daemon-reload"], check=True)
    control("restart", settings)


def print_files(settings):
    texts = {}
    for path in settings["paths"]:
        try:
            with open(path, encoding="utf8") as text:
                texts[path] = text.read()
        except FileNotFoundError:
            pass
    print(json.dumps(texts))


def print_agent(settings):
    latest = os.path.join(settings["workDir"], "meta", "slaves", "latest")
    # An agent without an id is marked as gone, so a disk that cannot be read is an error.
    has_id = "latest" in list_names(os.path.dirname(latest))
    print(json.dumps(os.path.basename(os.readlink(latest)) if has_id else ""))


def read_service_ports(work_dir):
    """By task and host port. Marathon passes each as a variable PORT_N, which only the executor's checkpoint has, as protobuf."""
    ports = {}
    for path in glob.glob(glob.escape(work_dir) + "/meta/slaves/latest/frameworks/*/executors/*/executor.info"):
        with open(path, "rb") as info:
            pairs = re.findall(rb"[\x06-\x0a]PORT_(\d+)\x12[\x01-\x05](\d+)", info.read())
        ports[os.path.basename(os.path.dirname(path))] = {int(host): int(service) for service, host in pairs}
    return ports


def print_inventory(settings):
    has_agent_data = any(list_files(os.path.join(settings["workDir"], folder)) for folder in ("meta/slaves", "volumes"))
    # An agent takes the same login and TLS settings as a master.
    state = ask_master(settings, "/state") if has_agent_data else {}
    # After its start, an agent answers 503 for up to 15 s while it waits for its executors. It reports its version meanwhile.
    deadline = time.monotonic() + 20
    while state is None and time.monotonic() < deadline and ask_master(settings, "/version") is not None:
        time.sleep(0.5)
        state = ask_master(settings, "/state")
    if state:
        # The flags have the address of ZooKeeper, which may include a password.
        state.pop("flags", None)
        state["service_ports"] = read_service_ports(settings["workDir"])
    print(json.dumps(state))


VERBS = {
    "inspect": inspect,
    "pack": lambda settings: pack(settings, sys.stdout.buffer),
    "dump": dump,
    "install": install,
    "finish": finish,
    "start": lambda settings: control("start", settings),
    "stop": lambda settings: control("stop", settings),
    "restart": lambda settings: control("restart", settings),
    "administrator": set_administrator,
    "files": print_files,
    "agent": print_agent,
    "inventory": print_inventory,
    "held": lambda settings: print(json.dumps(mesos_holds.is_held(settings))),
    "hold": mesos_holds.hold,
    "release": mesos_holds.release,
}


def main():
    verb, text = sys.argv[1:]
    try:
        VERBS[verb](json.loads(base64.b64decode(text)))
    except (Refused, ValueError, OSError, subprocess.SubprocessError, tarfile.TarError) as error:
        print(str(error), file=sys.stderr)
        sys.exit(3 if isinstance(error, Refused) else 1)


if __name__ == "__main__":
    main()
