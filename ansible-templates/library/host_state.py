"""Reads the state of a host and changes it to the planned one: users, directories, files, units and the data volume.

Two callers send its text to ``python3 -`` on the host, so that both compare in the same way:

* the plugin calls ``inspect``;
* Ansible's action ``host_state`` calls ``converge``, which changes what differs.

The files of this folder need only the standard library of Python 3.6, which EL 8 has.
The request says what should be on the host. The plugin decides which host is changed when.
"""
import base64
import grp
import hashlib
import json
import os
import pwd
import re
import shutil
import signal
import socket
import stat
import subprocess
import tempfile
import time

# Where digests of started units and contents of installed artifacts are recorded.
STATE = "/var/lib/pulumi-mesos"
# Time for a server to load a replaced certificate, seconds. It watches the file, so this is short.
RELOAD_SEC = 20
# Time that a service must run after a crash to count as running, seconds: after few crashes, and after many.
SETTLE_SEC, LONG_SETTLE_SEC = 3, 20
NODE_PATH = "/opt/pulumi-mesos/node/bin:/usr/bin"
ROOT_FILE = {"mode": "0644", "owner": "root", "group": "root"}


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def read_bytes(path):
    """Content of a file, or None if it does not exist."""
    try:
        with open(path, "rb") as f:
            return f.read()
    except (FileNotFoundError, NotADirectoryError):
        return None


def account_name(lookup, number):
    try:
        return lookup(number)[0]
    except KeyError:
        return str(number)


def user_id(name):
    """Uid, or None if there is no such user."""
    try:
        return pwd.getpwnam(name).pw_uid
    except KeyError:
        return None


def permissions(path):
    """Mode, owner and group, as requests give them."""
    s = os.stat(path)
    return {
        "mode": "%04o" % stat.S_IMODE(s.st_mode),
        "owner": account_name(pwd.getpwuid, s.st_uid),
        "group": account_name(grp.getgrgid, s.st_gid),
    }


def file_state(path):
    """Digest and permissions of a file, and its content; both None if it does not exist."""
    data = read_bytes(path)
    return (None, None) if data is None else ({"sha256": sha256(data), **permissions(path)}, data)


def make_directory(path, mode="0755", owner="root", group="root"):
    os.makedirs(path, exist_ok=True)
    os.chmod(path, int(mode, 8))
    shutil.chown(path, owner, group)


def write_file(path, data, want):
    """Replaces the file in one step: after a power cut, either the old or the new content is there."""
    parent = os.path.dirname(path)
    if not os.path.isdir(parent):
        make_directory(parent)
    fd, temporary = tempfile.mkstemp(prefix=".pulumi-mesos-", dir=parent)
    try:
        with os.fdopen(fd, "wb") as f:
            os.fchmod(f.fileno(), int(want["mode"], 8))
            os.fchown(f.fileno(), pwd.getpwnam(want["owner"]).pw_uid, grp.getgrnam(want["group"]).gr_gid)
            f.write(data)
            f.flush()
            os.fsync(f.fileno())
        os.replace(temporary, path)
    except BaseException:
        os.unlink(temporary)
        raise


def remove_files(paths, changes):
    """Returns those that existed."""
    present = [path for path in paths if os.path.lexists(path)]
    for path in present:
        os.unlink(path)
        changes.append("removed %s" % path)
    return present


def run(*argv):
    """Exit status, output and error output of a command."""
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.PIPE, stdin=subprocess.DEVNULL,
                          universal_newlines=True, check=False)
    return done.returncode, done.stdout, done.stderr.strip()


def must(*argv):
    """Output of a command; raises RuntimeError with the end of its error output if it fails."""
    code, out, err = run(*argv)
    if code:
        raise RuntimeError("%s: %s" % (" ".join(argv), (err or out.strip())[-800:] or "exit status %d" % code))
    return out


def package_manager():
    """The system's own one, "apt" or "dnf", or None. That a program exists proves nothing: EL has a package of dpkg."""
    release = os_release()
    family = {release.get("ID"), *release.get("ID_LIKE", "").split()}
    if family & {"debian", "ubuntu"}:
        return "apt"
    return "dnf" if family & {"rhel", "centos", "fedora"} else None


def package_names(package):
    """The planned name of a package, and those that it may have on this system, in order of preference."""
    return [package["name"], *package.get("otherNames", {}).get(package_manager(), [])]


def package_versions(packages):
    """Installed version by planned name, without packages that are not installed."""
    names = [name for package in packages for name in package_names(package)]
    query = {"apt": ["dpkg-query", "-W", "-f", "${Package} ${db:Status-Status} ${Version}\n"],
             "dnf": ["rpm", "-q", "--qf", "%{NAME} installed %{VERSION}-%{RELEASE}\n"]}.get(package_manager())
    if not names or query is None:
        return {}
    installed = dict(re.findall(r"^(\S+) installed (\S+)$", run(*query, *names)[1], re.M))
    return {package["name"]: installed[name]
            for package in packages for name in reversed(package_names(package)) if name in installed}


def has_node():
    """Whether the host has a Node.js that is new enough for the site's programs."""
    program = shutil.which("node", path=NODE_PATH)
    version = program and re.match(r"v(\d+)\.", run(program, "--version")[1])
    return bool(version) and int(version.group(1)) >= 18


def artifact_stamp(sha256):
    return "%s/artifacts/%s" % (STATE, sha256)


def is_artifact_installed(sha256):
    """Whether the package or the files are still there: the stamp also outlives a package that was removed by hand."""
    try:
        installed = json.loads(read_bytes(artifact_stamp(sha256)) or b"")
    except ValueError:
        return False
    if "package" in installed:
        return package_versions([{"name": installed["package"]}]).get(installed["package"]) == installed["version"]
    return all(os.path.lexists(os.path.join(installed["prefix"], name)) for name in installed["files"])


def unit_states(names):
    if not names:
        return {}
    properties = "Id,ActiveState,SubState,UnitFileState,NRestarts,ExecMainStartTimestampMonotonic"
    states = {}
    for block in run("systemctl", "show", "-p", properties, *names)[1].split("\n\n"):
        p = dict(line.split("=", 1) for line in block.splitlines() if "=" in line)
        if p.get("Id"):
            waits = p.get("SubState", "").startswith("auto-restart")
            states[p["Id"]] = {
                "enabled": p.get("UnitFileState") == "enabled",
                "active": p.get("ActiveState") in ("active", "activating", "reloading") and not waits,
                "state": "%s (%s)" % (p.get("ActiveState"), p.get("SubState")),
                "waits": waits,
                "restarts": int(p.get("NRestarts") or 0),
                "started": int(p.get("ExecMainStartTimestampMonotonic") or 0) / 1e6,
            }
    return states


def settled_state(name, state):
    """Watches a unit that systemd has just restarted, or is about to, until it runs for a while or ends again.

    One restart is normal: a master ends itself when it loses the leadership."""
    needed = SETTLE_SEC if state["restarts"] < 3 else LONG_SETTLE_SEC
    deadline = time.monotonic() + needed + 10
    starts = set()
    while state["waits"] or (state["active"] and state["restarts"] and time.monotonic() - state["started"] < needed):
        starts.add(state["started"])
        # The start that was seen first has failed, and so has the next one.
        if len(starts) + state["waits"] > 2 or (state["waits"] and time.monotonic() > deadline):
            return dict(state, active=False, crashLoop=True, state="in a crash loop (%d restarts)" % state["restarts"])
        if time.monotonic() > deadline:
            break
        time.sleep(0.25)
        state = unit_states([name]).get(name, state)
    return state


def find_rivals(names):
    """Those of the units that run, or would at the next boot. An alias of another unit does not count."""
    return [name for name, state in unit_states(names).items()
            if name in names and (state["enabled"] or state["active"] or state["waits"])]


def stop_rival(name, changes):
    """Stops and disables a unit. Only its main process ends: the others may be executors."""
    drop_in = "/run/systemd/system/%s.d/zz-pulumi-mesos.conf" % name
    write_file(drop_in, b"[Service]\nKillMode=process\n", ROOT_FILE)
    must("systemctl", "daemon-reload")
    # A transient unit cannot be disabled.
    run("systemctl", "-q", "disable", name)
    must("systemctl", "stop", name)
    if os.path.exists(drop_in):
        os.unlink(drop_in)
    must("systemctl", "daemon-reload")
    changes.append("unit %s stopped and disabled" % name)


def process_start(pid):
    """Start time of a process, which tells it from a later one with the same id; None if it has ended."""
    try:
        fields = (read_bytes("/proc/%d/stat" % pid) or b"").rpartition(b")")[2].split()
    except OSError:
        return None
    return int(fields[19]) if fields and fields[0] != b"Z" else None


def take_over(server, changes):
    """Ends a server that somebody else has started, and gives its data to the user of the planned one."""
    if server.get("unit"):
        stop_rival(server["unit"], changes)
    if process_start(server["pid"]) == server["started"]:
        os.kill(server["pid"], signal.SIGTERM)
        changes.append("process %d ended" % server["pid"])
    deadline = time.monotonic() + 60
    while process_start(server["pid"]) == server["started"]:
        if time.monotonic() > deadline:
            raise RuntimeError("process %d still runs a minute after SIGTERM" % server["pid"])
        time.sleep(0.1)
    for path, owner in server["owners"].items():
        must("chown", "-R", "-H", owner + ":", path)


def config_digest(request, unit, versions):
    """Digest of all that a unit reads when it starts: the files in `restartOn`, packages and artifacts."""
    parts = [[path, sha256(read_bytes(path) or b"")] for path in sorted(unit["restartOn"])]
    parts += [[p["name"], versions.get(p["name"])] for p in request.get("packages", [])]
    parts += [a["sha256"] for a in request.get("artifacts", [])]
    return sha256(json.dumps(parts).encode())


def stamp_path(name):
    return "%s/units/%s" % (STATE, name)


def read_stamp(name):
    """The `config_digest` that the unit was last started with. If a run ends after it has written a file and before it
    has restarted the unit, the old digest stays, so that the next run restarts the unit."""
    data = read_bytes(stamp_path(name))
    return data.decode() if data else None


def shows_own_certificate(shows):
    """Whether a server that reloads its certificate presents the one in its file. True if there is no certificate or no
    TLS server: health checks report that."""
    found = re.search(b"-BEGIN CERTIFICATE-+([^-]+)-", read_bytes(shows["file"]) or b"")
    if found is None:
        return True
    import ssl  # It takes longer to load than all other modules together.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    try:
        address = (shows["address"], shows["port"])
        with socket.create_connection(address, 3) as plain, context.wrap_socket(plain) as tls:
            return tls.getpeercert(True) == base64.b64decode(found.group(1))
    except OSError:
        return True


def has_reloaded(shows, written):
    """The same, but a server whose certificate was written in this run gets RELOAD_SEC to load it."""
    deadline = time.time() + (RELOAD_SEC if shows["file"] in written else 0)
    while not shows_own_certificate(shows):
        if time.time() >= deadline:
            return False
        time.sleep(1)
        # ZooKeeper reloads its key and its authorities in two threads, one for each file. If both files change at once,
        # the thread that has read the older state may finish last, and that state stays. A new time makes it reload.
        os.utime(shows["file"])
    return True


def is_stale(request, name, unit, versions):
    """Whether a running unit uses older files, packages or certificates than the host has."""
    if read_stamp(name) != config_digest(request, unit, versions):
        return True
    shows = unit.get("shows")
    return bool(shows) and not shows_own_certificate(shows)


def remove_unit(name, changes):
    if run("systemctl", "cat", name)[0] == 0:
        must("systemctl", "-q", "disable", "--now", name)
        changes.append("unit %s stopped and disabled" % name)
    if os.path.exists(stamp_path(name)):
        os.unlink(stamp_path(name))


def filesystem(device):
    """Signatures on a device: {} if it is blank, else at least one of TYPE, PTTYPE, UUID, or "unreadable"."""
    code, out, err = run("blkid", "-p", "-o", "export", device)
    found = dict(line.split("=", 1) for line in out.splitlines() if "=" in line)
    found.pop("DEVNAME", None)
    if found:
        return found
    if code == 2 and not run("wipefs", "-n", "-p", device)[1].strip():
        return {}
    return {"unreadable": (err.strip() or "several signatures")[-200:]}


def volume_device(volume):
    """Path of the attached disk, or None. Its serial number begins with the volume's id, of which virtio keeps 20
    characters. A host without such names, for example a container, has the disk where Nova attached it."""
    by_id = "/dev/disk/by-id"
    for name in sorted(os.listdir(by_id)) if os.path.isdir(by_id) else []:
        if volume["id"][:20] in name and "-part" not in name:
            return os.path.realpath(os.path.join(by_id, name))
    code, out, _ = run("blkid", "-U", volume["id"])
    if code == 0 and os.path.exists(out.strip()):
        return out.strip()
    try:
        return volume["device"] if stat.S_ISBLK(os.stat(volume["device"]).st_mode) else None
    except OSError:
        return None


def mounted_source(path):
    """Source of the topmost mount on a path, or None."""
    source = None
    for line in (read_bytes("/proc/self/mountinfo") or b"").decode(errors="replace").splitlines():
        left, _, right = line.partition(" - ")
        if left.split()[4] == path:
            source = right.split()[1]
    return source


def describe_filesystem(found):
    if "unreadable" in found:
        return "it cannot be read (%s)" % found["unreadable"]
    what = found.get("TYPE") or "a partition table (%s)" % found.get("PTTYPE", "unknown")
    return "it holds %s, labelled %s, UUID %s" % (what, found.get("LABEL", "-"), found.get("UUID", "-"))


def volume_state(volume):
    """State (mounted, formatted, blank, foreign or missing), with the device or the reason.

    A filesystem is the site's own if its UUID is the volume's id. Any other one is foreign and never touched."""
    def is_own(found):
        return found.get("UUID", "").lower() == volume["id"].lower()

    source = mounted_source(volume["mount"])
    if source is not None:
        if is_own(filesystem(source) if source.startswith("/dev/") else {}):
            return {"state": "mounted", "detail": source}
        return {"state": "foreign", "detail": "%s is mounted on %s" % (source, volume["mount"])}
    device = volume_device(volume)
    if device is None:
        return {"state": "missing", "detail": volume["device"]}
    found = filesystem(device)
    if not found:
        return {"state": "blank", "detail": device}
    if is_own(found):
        return {"state": "formatted", "detail": device}
    return {"state": "foreign", "detail": describe_filesystem(found)}


def format_volume(volume, device):
    kind = volume["filesystem"]
    if shutil.which("mkfs." + kind) is None:
        raise RuntimeError("the host has no mkfs.%s; install %s" % (kind, "xfsprogs" if kind == "xfs" else "e2fsprogs"))
    if kind == "xfs":
        must("mkfs.xfs", "-q", "-m", "uuid=" + volume["id"], device)
    else:
        must("mkfs.ext4", "-q", "-m", "1", "-U", volume["id"], device)
    if shutil.which("udevadm"):
        run("udevadm", "settle", "--timeout=10")


def write_mount_unit(volume, device):
    # Disks may have other names after a reboot. Containers have no names by UUID.
    by_uuid = "/dev/disk/by-uuid/" + volume["id"]
    name = must("systemd-escape", "--path", "--suffix=mount", volume["mount"]).strip()
    text = ("# Written by pulumi-mesos.\n[Unit]\nDescription=Data volume %s\n\n[Mount]\nWhat=%s\nWhere=%s\nType=%s\n\n"
            # Not part of local-fs.target: a host without its volume boots, and only the services on it do not start.
            "[Install]\nWantedBy=multi-user.target\n"
            % (volume["id"], by_uuid if os.path.exists(by_uuid) else device, volume["mount"], volume["filesystem"]))
    write_file("/etc/systemd/system/" + name, text.encode(), ROOT_FILE)
    return name


def mount_volume(volume, changes):
    """Mounts the volume now and at every boot. Formats it only if it is blank."""
    state = volume_state(volume)
    if state["state"] == "mounted":
        return
    if state["state"] in ("foreign", "missing"):
        raise RuntimeError("the data volume %s cannot be mounted: it is %s (%s)"
                           % (volume["id"], state["state"], state["detail"]))
    if state["state"] == "blank":
        format_volume(volume, state["detail"])
        changes.append("data volume formatted (%s)" % volume["filesystem"])
    os.makedirs(volume["mount"], exist_ok=True)
    unit = write_mount_unit(volume, state["detail"])
    must("systemctl", "daemon-reload")
    must("systemctl", "-q", "enable", unit)
    must("systemctl", "restart", unit)
    state = volume_state(volume)
    if state["state"] != "mounted":
        raise RuntimeError("the data volume %s is not mounted on %s: %s"
                           % (volume["id"], volume["mount"], state["detail"]))
    changes.append("data volume mounted on %s" % volume["mount"])


def release_volume(volume, changes):
    """Writes everything to the disk and unmounts it. It stays mounted while another service uses it."""
    os.sync()
    if mounted_source(volume["mount"]) is not None and run("umount", volume["mount"])[0] == 0:
        changes.append("data volume unmounted")


def existing_parent(path):
    while not os.path.isdir(path):
        path = os.path.dirname(path)
    return path


def is_tcp_executor(pid):
    """Whether the process is a Mesos executor that connects to its agent by TCP, not by the agent's domain socket."""
    try:
        with open("/proc/%s/environ" % pid, "rb") as f:
            names = {word.partition(b"=")[0] for word in f.read().split(b"\0")}
    except OSError:
        # It has ended, or it is a container's first process, which even root may not read. That is never an executor.
        return False
    return b"MESOS_EXECUTOR_ID" in names and b"MESOS_DOMAIN_SOCKET" not in names


def os_release():
    release = {}
    for line in (read_bytes("/etc/os-release") or b"").decode().splitlines():
        key, _, value = line.partition("=")
        release[key] = value.strip().strip('"')
    return release


def inspect(request):
    """State of everything in the request, as `Observation` in provider/host/inspect.ts describes it."""
    versions = package_versions(request.get("packages", []))
    files, contents = {}, {}
    for path, want in request.get("files", {}).items():
        files[path], data = file_state(path)
        if data is not None and files[path]["sha256"] != want["sha256"] and len(data) < 1 << 20:
            contents[path] = base64.b64encode(data).decode()
    ids = {user["name"]: user_id(user["name"]) for user in request.get("users", [])}
    units = unit_states(list(request.get("units", {})))
    for name, unit in request.get("units", {}).items():
        if name in units:
            units[name] = settled_state(name, units[name])
            units[name]["stale"] = bool(units[name]["active"] and is_stale(request, name, unit, versions))
    release = os_release()
    seen = {
        "os": release.get("ID", "unknown"), "osVersion": release.get("VERSION_ID", ""),
        "osName": release.get("PRETTY_NAME", "an unknown system"),
        "osLike": release.get("ID_LIKE", "").split(), "packageManager": package_manager(), "architecture": os.uname().machine,
        "uid": os.getuid(), "systemd": os.path.isdir("/run/systemd/system"), "time": time.time(),
        "cgroup": "v2" if os.path.exists("/sys/fs/cgroup/cgroup.controllers") else "v1",
        "freeMiB": {path: shutil.disk_usage(existing_parent(path)).free >> 20 for path in request.get("freeMiB", {})},
        "packages": versions, "files": files, "contents": contents,
        "directories": {path: permissions(path) for path in request.get("directories", {}) if os.path.isdir(path)},
        "users": {name: uid for name, uid in ids.items() if uid is not None}, "units": units,
        "artifacts": [a["sha256"] for a in request.get("artifacts", []) if is_artifact_installed(a["sha256"])],
        "present": [p for p in request.get("probe", []) if os.path.exists(p)],
        "rivals": find_rivals(request.get("rivals", [])),
        "lacksNode": bool(request.get("needsNode")) and not has_node(),
        "lacksDocker": bool(request.get("docker")) and shutil.which(request["docker"]) is None,
    }
    if request.get("executors"):
        seen["tcpExecutors"] = any(map(is_tcp_executor, filter(str.isdigit, os.listdir("/proc"))))
    if request.get("volume"):
        seen["volume"] = volume_state(request["volume"])
    return seen


def apply_users(users, changes):
    for user in users:
        if user_id(user["name"]) is not None:
            continue
        argv = ["useradd", "--system", "--user-group", "--shell", "/usr/sbin/nologin", "--no-create-home"]
        argv += ["--uid", str(user["uid"])] if user.get("uid") else []
        argv += ["--home-dir", user["home"]] if user.get("home") else []
        try:
            must(*argv, user["name"])
        except RuntimeError:
            # Another service of the host may have created it at the same time.
            if user_id(user["name"]) is None:
                raise
        changes.append("user %s created" % user["name"])


def hand_over(path, owner):
    """A service that gets another user keeps its data. Root's directories may contain anything, and are left alone."""
    former = os.stat(path).st_uid if os.path.isdir(path) else 0
    if former != 0 and user_id(owner) not in (0, former):
        must("chown", "-R", "-P", "--from=%d" % former, owner + ":", os.path.realpath(path))


def apply_files(request, changes):
    """Returns the paths of files whose content has changed."""
    if request.get("volume"):
        mount_volume(request["volume"], changes)
    apply_users(request.get("users", []), changes)
    for path, want in sorted(request.get("directories", {}).items()):
        wanted = {key: want[key] for key in ("mode", "owner", "group")}
        if not os.path.isdir(path) or permissions(path) != wanted:
            hand_over(path, want["owner"])
            make_directory(path, **wanted)
            changes.append("directory %s" % path)
    written = set()
    for path, want in sorted(request.get("files", {}).items()):
        present = file_state(path)[0]
        if present != want:
            write_file(path, base64.b64decode(request["contents"][path]), want)
            # A service is not restarted for another owner or mode.
            if not present or present["sha256"] != want["sha256"]:
                written.add(path)
            changes.append("file %s" % path)
    return written


def keeps_old_certificate(unit, written):
    """Whether a running server still presents a certificate that was replaced before this run.

    Servers that reload a certificate do so on all hosts at once. One that has failed to reload it is restarted by the
    next run, which changes one host after another."""
    shows = unit.get("shows")
    return bool(shows) and not has_reloaded(shows, written) and shows["file"] not in written


def set_aside(paths, changes):
    """Removes links, and renames directories: their data may still be needed."""
    for path in paths:
        if os.path.isdir(path) and not os.path.islink(path):
            os.rename(path, "%s.before-%d" % (path, time.time()))
            changes.append("moved %s aside" % path)
        else:
            remove_files([path], changes)


def start_unit(name, is_running, digest, forget, changes):
    """Starts or restarts a unit. The paths in `forget` are set aside while it is stopped."""
    if forget:
        must("systemctl", "stop", name)
        set_aside(forget, changes)
    run("systemctl", "reset-failed", name)
    must("systemctl", "restart", name)
    os.makedirs(os.path.dirname(stamp_path(name)), exist_ok=True)
    write_file(stamp_path(name), digest.encode(), ROOT_FILE)
    changes.append("unit %s %s" % (name, "restarted" if is_running else "started"))


def apply_units(request, written, changes):
    units = request.get("units", {})
    if any(path.startswith("/etc/systemd/") for path in written):
        must("systemctl", "daemon-reload")
    versions = package_versions(request.get("packages", []))
    states = unit_states(list(units))
    for name, unit in units.items():
        state = states.get(name, {"enabled": False, "active": False})
        if state["enabled"] != unit["enabled"]:
            must("systemctl", "-q", "enable" if unit["enabled"] else "disable", name)
            changes.append("unit %s %s" % (name, "enabled" if unit["enabled"] else "disabled"))
        if not unit["active"]:
            if state["active"] or state.get("waits"):
                must("systemctl", "stop", name)
                changes.append("unit %s stopped" % name)
            continue
        digest = config_digest(request, unit, versions)
        stale = read_stamp(name) != digest or bool(written.intersection(unit["restartOn"]))
        if state["active"] and not stale:
            stale = keeps_old_certificate(unit, written)
        forget = request.get("forget", [])
        if not state["active"] or stale or forget or name in request.get("crashing", []):
            start_unit(name, state["active"], digest, forget, changes)


def remove_service(request, changes):
    """Removes units and files. Data directories, users and packages stay on the host."""
    for name in request.get("units", {}):
        remove_unit(name, changes)
    remove_files(request.get("files", {}), changes)
    set_aside(request.get("forget", []), changes)
    must("systemctl", "daemon-reload")
    if request.get("volume"):
        release_volume(request["volume"], changes)


def replace_units(request, written, changes):
    """Applies the units. `left` names units and files that the service no longer has."""
    left = request.get("left", {})
    # Before the new units start: the old ones may use their ports.
    for name in left.get("units", []):
        remove_unit(name, changes)
    if request.get("takeOver"):
        take_over(request["takeOver"], changes)
    for name in find_rivals(request.get("rivals", [])):
        stop_rival(name, changes)
    apply_units(request, written, changes)
    # After the restart, which is the last time that a service reads them.
    if any(path.startswith("/etc/systemd/") for path in remove_files(left.get("files", []), changes)):
        must("systemctl", "daemon-reload")


def converge(request, phase):
    """Runs a phase: "all", "remove", or "files" and "units" with the installation of packages between them."""
    changes = []
    if phase == "remove":
        remove_service(request, changes)
    elif phase == "all":
        replace_units(request, apply_files(request, changes), changes)
    elif phase == "files":
        apply_files(request, changes)
    elif phase == "units":
        # The files once more: rpm replaces those that a package has too.
        replace_units(request, apply_files(request, changes).union(request.get("written", [])), changes)
    return changes
