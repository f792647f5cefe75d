#!/usr/bin/env python3
"""Saves and restores one entry of `backup.data` with restic. Python 3.6.

    mesos_data.py VERB SETTINGS-FILE

save       runs the command, saves the directory or each volume, and only then removes expired snapshots
inspect    prints the directory or the volumes on this host, as JSON
snapshots  prints the snapshots of all hosts, as JSON
restore    puts a snapshot in place, as the JSON on standard input asks; prints where the former data is

Exit status 1: it has failed, and the last line of standard error has the reason.
"""

import contextlib
import fcntl
import json
import os
import pwd
import signal
import subprocess
import sys
import tempfile
import time
from typing import Iterator, List, Optional

from mesos_backup import METRICS, write_file
from mesos_claims import claim_store
from mesos_copies import ask_master
from mesos_directories import (
    NOT_DATA,
    Owners,
    describe_owners,
    has_files,
    is_unfinished,
    replace_contents,
    require_consent,
)
from mesos_holds import hold, release
from mesos_restic import Json, Repository, list_names, set_location
from mesos_stores import StoreError

RECORDS = "/var/lib/pulumi-mesos/data-backup"
METRIC = "mesos_data_backup_last_success_timestamp_seconds"
FAILURES = (StoreError, ValueError, KeyError, OSError, subprocess.SubprocessError)


def volume_path(work_dir: str, role: str, disk: Json) -> str:
    """As getPersistentVolumePath in src/slave/paths.cpp of Mesos."""
    source = disk.get("source", {})
    if source.get("type") == "MOUNT":
        return os.path.join(work_dir, source["mount"]["root"])
    root = source.get("path", {}).get("root", "")
    return os.path.join(work_dir, root, "volumes", "roles", role.replace("/", " "), disk["persistence"]["id"])


def list_places(settings: Json) -> List[Json]:
    """The `source` of a place is the id of a volume, or for a directory the name of the host."""
    if "path" in settings:
        return [{"source": settings["host"], "path": os.path.realpath(settings["path"]), "instance": ""}]
    # An agent takes the same login and TLS settings as a master.
    state = ask_master(settings["agent"], "/state")
    if state is None:
        raise ValueError("the agent does not answer, so its volumes are not known")
    places = []
    for role, resources in state.get("reserved_resources_full", {}).items():
        for resource in resources:
            volume = resource.get("disk", {}).get("persistence", {}).get("id", "")
            if volume.startswith(settings["volumePrefix"]):
                reservation = (resource.get("reservations") or [resource["reservation"]])[-1]
                labels = {one["key"]: one.get("value") for one in reservation.get("labels", {}).get("labels", [])}
                path = os.path.realpath(volume_path(settings["agent"]["workDir"], role, resource["disk"]))
                places.append({"source": volume, "path": path, "instance": labels.get("marathon_task_id", "")})
    return places


def run_command(before: Json, path: str) -> None:
    """Not as root unless that is asked for: the app decides what the directory's links lead to."""
    status = os.stat(path)
    uid, gid, home = status.st_uid, status.st_gid, path
    try:
        user = pwd.getpwnam(before["user"]) if "user" in before else pwd.getpwuid(uid)
        uid, gid, home = user.pw_uid, user.pw_gid, user.pw_dir
    except KeyError:
        if "user" in before:
            raise ValueError(f"the host has no user {before['user']}") from None

    def become_user() -> None:
        if uid != os.getuid():
            os.setgroups([])
            os.setgid(gid)
            os.setuid(uid)

    with tempfile.TemporaryFile(dir="/var/tmp") as output:
        process = subprocess.Popen(
            # Without pipefail, `dump | gzip` would hide a failure.
            ["bash", "-e", "-o", "pipefail", "-c", before["command"]],
            cwd=path,
            env={"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": home},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
            preexec_fn=become_user,
        )
        try:
            if process.wait(before["timeoutSec"]) == 0:
                return
            reason = f"failed with exit status {process.returncode}"
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            reason = f"did not finish within {before['timeoutSec']} s"
        output.seek(max(0, output.seek(0, os.SEEK_END) - 400))
        lines = output.read().decode(errors="replace").strip().splitlines()
    raise ValueError(": ".join([f"the command `before` {reason}", *(line.strip() for line in lines[-2:])]))


@contextlib.contextmanager
def locked(name: str) -> Iterator[None]:
    os.makedirs(RECORDS, 0o700, exist_ok=True)
    with open(f"{RECORDS}/{name}.lock", "w", encoding="utf8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def read_record(name: str) -> Json:
    try:
        with open(f"{RECORDS}/{name}.json", encoding="utf8") as text:
            return dict(json.load(text))
    except (FileNotFoundError, ValueError):
        return {"name": name, "time": 0}


def write_record(name: str, changes: Optional[Json]) -> None:
    """For `status` and the node exporter. A host without the data has no record."""
    record = dict(read_record(name), **(changes or {}))
    sample = f'# TYPE {METRIC} gauge\n{METRIC}{{data="{name}"}} {record["time"]}'
    texts = {f"{RECORDS}/{name}.json": json.dumps(record), f"{METRICS}/mesos_data_backup_{name}.prom": sample}
    for path, text in texts.items():
        if changes is None:
            with contextlib.suppress(FileNotFoundError):
                os.remove(path)
        elif os.path.isdir(os.path.dirname(path)):
            write_file(path, text + "\n")


def save_place(settings: Json, repository: Repository, place: Json, started: float) -> bool:
    """An empty directory is not saved: after the loss of a disk, its snapshots would push out the good ones."""
    path = place["path"]
    if is_unfinished(path):
        raise ValueError(f"a restore of {path} was interrupted; run it again")
    if "before" in settings and os.path.isdir(path):
        run_command(settings["before"], path)
    if not has_files(path):
        return False
    repository.prepare()
    tags = [*describe_owners(path, settings["users"]), f"instance={place['instance']}", f"run={started:.3f}"]
    print(f"{path}: snapshot {repository.save(path, place['source'], tags)}", flush=True)
    repository.remove_expired(place["source"])
    return True


def save_places(settings: Json, started: float) -> bool:
    """Returns whether the host has data. One volume's failure does not keep the others from being saved."""
    claim_store(settings, f"{set_location(settings)}/.hosts")
    repository = Repository(dict(settings, exclude=[*settings["exclude"], *NOT_DATA]), settings["host"])
    saved, errors = [], []
    for place in list_places(settings):
        try:
            saved.append(save_place(settings, repository, place, started))
        except FAILURES as error:
            errors.append(str(error))
    if errors:
        raise ValueError("; ".join(errors))
    # Of several hosts, some may never have run the app.
    is_expected = len(settings["hosts"]) == 1 or read_record(settings["name"])["time"] > 0
    if "path" in settings and is_expected and not any(saved):
        raise ValueError(f"{settings['path']} is missing or empty")
    return any(saved)


def save(settings: Json) -> None:
    name = settings["name"]
    if settings.get("isReadOnly"):
        raise ValueError("this host belongs to a rehearsal, which makes no backups")
    # One restic at a time, so that the host's tasks keep their memory.
    with locked(".host"), locked(name):
        started = time.time()
        try:
            write_record(name, {"time": int(started), "error": ""} if save_places(settings, started) else None)
        except FAILURES as error:
            write_record(name, {"error": str(error)})
            raise ValueError(f"{error}; earlier snapshots are kept") from error


def inspect(settings: Json) -> None:
    places = list_places(settings)
    for place in places:
        place["hasData"] = has_files(place["path"]) and not is_unfinished(place["path"])
        place["isKnown"] = read_record(settings["name"])["time"] > 0
    print(json.dumps(places))


def print_snapshots(settings: Json) -> None:
    snapshots = []
    for host in list_names(settings, set_location(settings)):
        for found in Repository(settings, host).list_snapshots():
            tags = dict(tag.split("=", 1) for tag in found.get("tags") or [] if "=" in tag)
            # Others were made by hand.
            if "root" in tags:
                # The volumes of one run have one time, so that they are restored together.
                time_ms = round(float(tags["run"]) * 1000)
                snapshots.append(dict(id=found["id"], timeMs=time_ms, host=host, source=found["hostname"], tags=tags))
    print(json.dumps(snapshots))


@contextlib.contextmanager
def stopped(units: List[str], path: str) -> Iterator[None]:
    """The units stay stopped, also across a reboot, for as long as the directory has only a part of the data."""
    holds = [{"unit": unit, "mode": "stopped"} for unit in units]
    try:
        for one in holds:
            hold(one)
        yield
    finally:
        if not is_unfinished(path):
            for one in holds:
                release(one)


def restore(settings: Json) -> None:
    request = json.load(sys.stdin)
    snapshot = request["snapshot"]
    repository = Repository(settings, snapshot["host"])
    # For missing parent directories.
    os.umask(0o022)
    with locked(settings["name"]):
        path = os.path.realpath(request["path"])
        if request["existing"] == "keep" and has_files(path) and not is_unfinished(path):
            print("null")
            return
        may_replace = request["existing"] == "replace"
        # A refusal must not cost the services their running work.
        require_consent(path, may_replace)
        with stopped(settings.get("units", []), path):
            former = replace_contents(
                path, Owners(snapshot["tags"]), lambda target: repository.restore(snapshot["id"], target), may_replace
            )
        write_record(settings["name"], {"time": snapshot["timeMs"] // 1000, "error": ""})
    print(json.dumps(former))


VERBS = {"save": save, "inspect": inspect, "snapshots": print_snapshots, "restore": restore}


def main() -> None:
    verb, file = sys.argv[1:]
    try:
        with open(file, encoding="utf8") as text:
            settings = dict(json.load(text), file=file)
        VERBS[verb](settings)
    except FAILURES as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
