#!/usr/bin/env python3
"""Backs up the data that this host leads: ZooKeeper's, or the masters' registry. A systemd timer runs it on every host that has either.

    mesos_backup.py SETTINGS-FILE [claim]

With `claim`, it only shuts out the hosts that this one has replaced (see mesos_claims.py).

Only the leader of a part backs it up, so each part is stored once. A real server verifies the copy, age encrypts it for the recipients,
and it is read back from the store. Only then are older backups removed. A backup is a folder CLUSTER-TIME-PART with manifest.json and
PART.age, which `pulumi-mesos restore` can read. Exit status 1: a part was not backed up; standard error has the reason.
"""
import contextlib
import hashlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from typing import Any, Dict

from mesos_claims import claim_store, require_current
from mesos_copies import Refused, is_leader, pack
from mesos_mounts import write_file
from mesos_stores import MANIFEST, StoreError, is_full, open_store

LAST = "/var/lib/pulumi-mesos/backup"
METRICS = "/var/lib/prometheus/node-exporter"
FAILURES = (Refused, StoreError, ValueError, KeyError, OSError, subprocess.SubprocessError)


def pack_encrypted(recipients, part_settings):
    """Returns the encrypted copy and its facts. The plain copy never leaves this function."""
    with tempfile.TemporaryFile(dir="/var/tmp") as out:
        command = ["age", *(word for key in recipients for word in ("-r", key))]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, stderr=subprocess.PIPE) as age:
            try:
                facts = pack(part_settings, age.stdin)
            finally:
                try:
                    age.stdin.close()
                except BrokenPipeError:
                    pass
            message = age.stderr.read().decode(errors="replace").strip()
        if age.returncode != 0:
            raise ValueError(f"age: {message}")
        out.seek(0)
        return out.read(), facts


def find_expired(names, cluster, part, keep):
    """The oldest backups of this part, when there are more than `keep`. Others are not touched."""
    backups = sorted(name for name in names if re.fullmatch(rf"{re.escape(cluster)}-\d{{8}}T\d{{6}}Z-{part}", name))
    return backups[:max(0, len(backups) - keep)]


def create_manifest(settings, part, started, content, facts):
    entry = {"sha256": hashlib.sha256(content).hexdigest(), "bytes": len(content), "host": settings["host"], "facts": facts}
    manifest = {"format": 1, "cluster": settings["cluster"], "time": time.strftime("%Y-%m-%dT%H:%M:%S.000Z", started),
                "recipients": settings["recipients"], "parts": {part: entry}}
    return (json.dumps(manifest, indent=2) + "\n").encode()


def check_stored(store, folder, part, recipient_count):
    """Reads the backup as a restore will: its manifest, its checksum, and whether age encrypted it for all recipients."""
    manifest = json.loads(store.read(folder, MANIFEST))
    content = store.read(folder, f"{part}.age")
    if hashlib.sha256(content).hexdigest() != manifest["parts"][part]["sha256"]:
        raise ValueError(f"{folder}/{part}.age does not have the content that was written: check the disk")
    header = content[:65536].split(b"\n---", 1)[0]
    if not content.startswith(b"age-encryption.org/v1\n") or header.count(b"\n-> ") < recipient_count:
        raise ValueError(f"{folder}/{part}.age is not encrypted for all {recipient_count} recipients")


def record_success(part, started, folder, size):
    """For `pulumi-mesos status`, and for the node exporter if there is one."""
    write_file(f"{LAST}/{part}.json", json.dumps({"part": part, "time": int(started), "folder": folder, "bytes": size}) + "\n")
    if os.path.isdir(METRICS):
        name = "mesos_backup_last_success_timestamp_seconds"
        write_file(f"{METRICS}/mesos_backup_{part}.prom", f"# TYPE {name} gauge\n{name}{{part=\"{part}\"}} {int(started)}\n")


def hosts_location(settings: Dict[str, Any]) -> str:
    return f"{settings['to'].rstrip('/')}/.hosts/{settings['cluster']}"


def remove_expired(settings: Dict[str, Any], part: str, store: Any) -> bool:
    """Returns whether there were any."""
    names = find_expired(store.list(), settings["cluster"], part, settings["keep"])
    for expired in names:
        store.remove(expired)
        print(f"removed {expired}: backup.keep is {settings['keep']}", flush=True)
    return bool(names)


def remove_unfinished(settings: Dict[str, Any], part: str, store: Any) -> None:
    """What runs have left that were killed, or lost their connection. In S3, these are the folders without a manifest."""
    pattern = rf"\.?{re.escape(settings['cluster'])}-\d{{8}}T\d{{6}}Z-{part}(\.new)?"
    names = {name for name in store.names() if re.fullmatch(pattern, name)}
    for name in names - {name for name in store.list() if not name.startswith(".")}:
        # A bucket that forbids deletions can still take the backup.
        with contextlib.suppress(StoreError, OSError):
            store.remove(name)


def back_up(settings, part_settings, store):
    part = part_settings["part"]
    # Followers too: each host of the new site shuts out its own predecessor.
    claim_store(settings, hosts_location(settings))
    if not is_leader(part_settings):
        print(f"{part}: another host leads", flush=True)
        return
    remove_unfinished(settings, part, store)
    store.check_writable()
    started = time.time()
    utc = time.gmtime(started)
    content, facts = pack_encrypted(settings["recipients"], part_settings)
    folder = f"{settings['cluster']}-{time.strftime('%Y%m%dT%H%M%SZ', utc)}-{part}"
    store.publish(folder, {f"{part}.age": content, MANIFEST: create_manifest(settings, part, utc, content, facts)})
    try:
        check_stored(store, folder, part, len(settings["recipients"]))
    except ValueError:
        # It would count as the latest.
        store.remove(folder)
        raise
    record_success(part, started, folder, len(content))
    print(f"{part}: stored in {settings['to']}/{folder}, {len(content)} bytes, {time.time() - started:.1f} s", flush=True)
    remove_expired(settings, part, store)


def back_up_with_room(settings: Dict[str, Any], part_settings: Dict[str, Any]) -> None:
    """A lowered `keep` must take effect in a store that is too full for the next backup."""
    store = open_store(settings)
    require_current(settings, hosts_location(settings))
    try:
        back_up(settings, part_settings, store)
    except (StoreError, OSError) as error:
        if not (is_full(error) and is_leader(part_settings) and remove_expired(settings, part_settings["part"], store)):
            raise
        back_up(settings, part_settings, store)


def main():
    with open(sys.argv[1], encoding="utf8") as text:
        settings = dict(json.load(text), file=sys.argv[1])
    if sys.argv[2:] == ["claim"]:
        try:
            claim_store(settings, hosts_location(settings))
        except FAILURES as error:
            sys.exit(str(error))
        return
    failed = False
    for part_settings in settings["parts"]:
        try:
            back_up_with_room(settings, part_settings)
        except FAILURES as error:
            print(f"{part_settings['part']}: no backup: {error}", file=sys.stderr)
            failed = True
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
