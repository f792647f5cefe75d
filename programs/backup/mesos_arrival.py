"""Continues a directory's series on the host to which `up` moves its work. Python 3.6."""

import contextlib
import os
import stat
import time
from typing import Optional

from mesos_contents import walk
from mesos_directories import has_files, is_unfinished
from mesos_history import History, find_newest
from mesos_restic import Json
from mesos_restore import Restore
from mesos_series import Claims, read_mark, write_mark
from mesos_stores import StoreError


def renew_deployment(settings: Json) -> None:
    """A move that is taken back finds its settings unchanged, and so older than the other host's claim."""
    now = max(time.time(), os.stat(settings["file"]).st_mtime)
    os.utime(settings["file"], (now, now))


def take_over(settings: Json, former_host: str) -> None:
    """For files that are the directory's own. If the store is down, the next backup tells it."""
    renew_deployment(settings)
    host, generation = settings["host"], round(1000 * time.time())
    with contextlib.suppress(StoreError):
        claims = Claims(settings)
        newest = find_newest(History(settings, claims).list_snapshots()) or {"timeMs": 0}
        generation = max(claims.next_generation(host, former_host), newest["timeMs"] + 1)
    mark: Json = {"generation": generation, "timeMs": generation}
    if former_host != host:
        mark["formerHost"] = former_host
    write_mark(settings, {"source": host, "path": os.path.realpath(settings["path"])}, mark)


def is_as_restored(path: str, mark: Json) -> bool:
    """Whether no work has run on the files since a restore, whose time is their generation."""
    if not mark.get("restoredId"):
        return False
    files = (status for _, status in walk(path, []) if not stat.S_ISDIR(status.st_mode))
    return all(1000 * status.st_mtime <= mark["generation"] for status in files)


def restore_latest(settings: Json) -> Optional[Json]:
    """`Arrival` in provider/host/workData.ts; None without a snapshot."""
    path = os.path.realpath(settings["path"])
    history = History(settings, Claims(settings))
    snapshot = find_newest(history.list_snapshots())
    if snapshot is None:
        return None
    restore = Restore(settings, {"path": path, "snapshot": snapshot, "existing": "replace"})
    arrival = {"id": snapshot["id"][:8], "dateMs": snapshot["dateMs"]}
    mark = read_mark(settings, restore.place)
    may_be_wanted = has_files(path) and not is_unfinished(path) and not history.is_given_up(settings["host"], mark)
    if may_be_wanted and mark is not None and is_as_restored(path, mark):
        renew_deployment(settings)
        return {**arrival, "isRestored": True}
    newer_files = restore.probe()
    # They may have come on a disk, or be left from a move that the store has not learnt of. Only a person can tell.
    if newer_files and may_be_wanted:
        return {**arrival, "newerFiles": newer_files}
    former = restore.run()
    renew_deployment(settings)
    return {**arrival, "former": former}
