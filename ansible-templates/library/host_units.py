"""Reads, starts and stops systemd's units, and the servers that they replace."""
import base64
import contextlib
import json
import os
import re
import signal
import socket
import time

from host_base import ROOT_FILE, STATE, must, read_bytes, remove_files, run, sha256, write_file
from host_needrestart import remove_exemptions
from host_packages import package_versions

# Time for a server to load a replaced certificate, seconds. It watches the file, so this is short.
RELOAD_SEC = 20
# Time that a service must run after a crash to count as running, seconds: after few crashes, and after many.
SETTLE_SEC, LONG_SETTLE_SEC = 3, 20


def unit_states(names):
    if not names:
        return {}
    properties = "Id,ActiveState,SubState,UnitFileState,NRestarts,MainPID,ExecMainStartTimestampMonotonic"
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
                "pid": int(p.get("MainPID") or 0),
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
    while state["waits"] or (state["active"] and state["restarts"]):
        # While ExecStartPre runs, the new attempt has no start time yet.
        if state["state"] != "activating (start-pre)":
            if not state["waits"] and time.monotonic() - state["started"] >= needed:
                break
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
    parts += [[p["name"], versions.get(p["name"])] for p in request.get("packages", []) if not p.get("isTool")]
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
    except ssl.SSLError as error:
        # ZooKeeper reads the file twice. If it is replaced in between, the server has the old key and the new certificate.
        return "bad signature" not in str(error)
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
    remove_exemptions([name])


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


def has_records(registry):
    """A master that waits for a registry has a database with only LevelDB's own files, and an empty journal."""
    for name in os.listdir(registry) if os.path.isdir(registry) else []:
        # LevelDB may be merging it into another file.
        with contextlib.suppress(FileNotFoundError):
            if not re.match("CURRENT|LOG|MANIFEST-", name) and os.path.getsize(os.path.join(registry, name)):
                return True
    return False


def allow_new_registry(registry):
    """See templates/registry-launch.j2. The plugin has refused by now if the cluster would lose its registry."""
    if registry and not has_records(registry):
        write_file(os.path.join(registry, "may-initialize"), b"", ROOT_FILE)


def start_unit(request, name, is_running, digest, changes):
    """Starts or restarts a unit. The paths in `forget` are set aside while it is stopped."""
    if request.get("forget"):
        must("systemctl", "stop", name)
        set_aside(request["forget"], changes)
    allow_new_registry(request.get("registry"))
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
        if not state["active"] or stale or request.get("forget") or name in request.get("crashing", []):
            start_unit(request, name, state["active"], digest, changes)
