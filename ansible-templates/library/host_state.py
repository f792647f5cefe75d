"""Reads the state of a host and changes it to the planned one: users, directories, files, units and the data volume.

The plugin sends it, with the files that it imports, to Python on the host, and so do exported playbooks.
``inspect`` reads the state, and ``converge`` changes what differs.

The files of this folder need only the standard library of Python 3.6, which EL 8 has.
The request says what should be on the host. The plugin decides which host is changed when.
"""
import base64
import contextlib
import fcntl
import grp
import os
import shutil
import tempfile
import time

from host_base import STATE, file_state, make_directory, must, os_release, permissions, read_bytes, remove_files, run, user_id, write_file
from host_daemon import find_docker_fault, start_docker
from host_driver import apply_driver, is_driver_outdated
from host_holds import apply_holds, find_hold_drift
from host_mounts import find_missing_mounts
from host_needrestart import exempt_units, find_exemption_drift, find_replaced_code
from host_packages import has_node, is_artifact_installed, package_manager, package_versions, was_installation_cut
from host_restored import list_restored
from host_units import apply_units, find_rivals, has_records, is_stale, read_stamp, remove_unit, set_aside, settled_state, stop_rival, take_over, unit_states
from host_volume import mount_volume, release_volume, volume_state

# See lckpwdf(3).
ACCOUNTS_LOCK = "/etc/.pwd.lock"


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


def has_data(request, path):
    return has_records(path) if path == request.get("registry") else os.path.isdir(path) and bool(os.listdir(path))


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
    driver = request.get("driver")
    if driver and driver["unit"] in units and is_driver_outdated(driver):
        units[driver["unit"]].update(stale=True, outdatedDriver=True)
    release = os_release()
    seen = {
        "os": release.get("ID", "unknown"), "osVersion": release.get("VERSION_ID", ""),
        "osName": release.get("PRETTY_NAME", "an unknown system"),
        "osLike": release.get("ID_LIKE", "").split(), "packageManager": package_manager(), "architecture": os.uname().machine,
        "uid": os.getuid(), "systemd": os.path.isdir("/run/systemd/system"), "time": time.time(),
        "cgroup": "v2" if os.path.exists("/sys/fs/cgroup/cgroup.controllers") else "v1",
        "hasV2Mount": b" cgroup2 " in (read_bytes("/proc/mounts") or b""),
        "freeMiB": {path: shutil.disk_usage(existing_parent(path)).free >> 20 for path in request.get("freeMiB", {})},
        "memMiB": os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") >> 20,
        "packages": versions, "files": files, "contents": contents,
        "directories": {path: permissions(path) for path in request.get("directories", {}) if os.path.isdir(path)},
        "users": {name: uid for name, uid in ids.items() if uid is not None}, "units": units,
        "artifacts": [a["sha256"] for a in request.get("artifacts", []) if is_artifact_installed(a["sha256"])],
        "restored": [record["artifact"] for record in list_restored() if "artifact" in record],
        "present": [p for p in request.get("probe", []) if has_data(request, p)],
        "holdDrift": find_hold_drift(request) + find_exemption_drift(units),
        "missingMounts": find_missing_mounts(request.get("dataFolders", [])),
        "wasInstallationCut": was_installation_cut(),
        "setupSteps": os.listdir(STATE + "/setup") if os.path.isdir(STATE + "/setup") else [],
        "replacedCode": find_replaced_code(units),
        "rivals": find_rivals(request.get("rivals", [])),
        "lacksNode": bool(request.get("needsNode")) and not has_node(),
        "lacksDocker": bool(request.get("docker")) and shutil.which(request["docker"]["program"]) is None,
        "dockerFault": find_docker_fault(request.get("docker")),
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


def has_group(name):
    try:
        grp.getgrnam(name)
    except KeyError:
        return False
    return True


def require_groups(request):
    """Another service of the host may be creating a user just now, and useradd writes the user before its group."""
    for name in sorted({want["group"] for kind in ("directories", "files") for want in request.get(kind, {}).values()}):
        if has_group(name):
            continue
        with contextlib.suppress(FileNotFoundError), open(ACCOUNTS_LOCK) as lock:
            fcntl.lockf(lock, fcntl.LOCK_SH)
        if not has_group(name):
            raise RuntimeError("the user %s has no group of the same name; run: groupadd --system %s && usermod --gid %s %s" % ((name,) * 4))


def hand_over(path, owner):
    """A service that gets another user keeps its data. Root's directories may contain anything, and are left alone."""
    former = os.stat(path).st_uid if os.path.isdir(path) else 0
    if former != 0 and user_id(owner) not in (0, former):
        must("chown", "-R", "-P", "--from=%d" % former, owner + ":", os.path.realpath(path))


def check_new_files(request):
    """Lets a service's own checker refuse a file while the service still has the old one."""
    for name, unit in request.get("units", {}).items():
        check = unit.get("check")
        want = check and request.get("files", {}).get(check["file"])
        # Before its first installation, a service has neither a checker nor anything to lose.
        if not want or file_state(check["file"])[0] == want or not shutil.which(check["command"][0]):
            continue
        with tempfile.NamedTemporaryFile() as copy:
            copy.write(base64.b64decode(request["contents"][check["file"]]))
            copy.flush()
            code, out, err = run(*check["command"], copy.name)
        if code:
            reason = " ".join((err or out).replace(copy.name + ":", "").split())[:800]
            raise RuntimeError("%s refuses the new %s, so %s keeps its files: %s; correct this in the stack file"
                               % (check["command"][0], check["file"], name, reason))


def apply_files(request, changes):
    """Returns the paths of files whose content has changed."""
    check_new_files(request)
    if request.get("volume"):
        mount_volume(request["volume"], changes)
    missing = find_missing_mounts(request.get("dataFolders", []))
    if missing:
        raise RuntimeError("%s is not mounted; mount it, or remove it from /etc/fstab" % missing[0])
    apply_users(request.get("users", []), changes)
    require_groups(request)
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


def before_installation(request):
    """A unit that has run keeps its files until its packages are installed, so that it can still start if that fails."""
    used = {path for name, unit in request.get("units", {}).items() if read_stamp(name) for path in unit["restartOn"]}
    if not used:
        return request
    return dict(request, files={path: want for path, want in request["files"].items()
                                if path not in used and not path.startswith("/etc/systemd/")})


def remove_service(request, changes):
    """Removes units and files. Data directories, users and packages stay on the host."""
    for name in request.get("units", {}):
        remove_unit(name, changes)
    remove_files(request.get("files", {}), changes)
    remove_files(request.get("driver", {}).get("files", {}), changes)
    set_aside(request.get("forget", []), changes)
    apply_holds(request, changes, is_removed=True)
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
    if request.get("driver"):
        apply_driver(request["driver"], request["contents"], changes)
    apply_holds(request, changes)
    exempt_units(request.get("units", {}), changes)
    # First, because an agent does not start without it.
    start_docker(request.get("docker"), changes)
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
        apply_files(before_installation(request), changes)
    elif phase == "units":
        # The files once more: rpm replaces those that a package has too.
        replace_units(request, apply_files(request, changes).union(request.get("written", [])), changes)
    return changes
