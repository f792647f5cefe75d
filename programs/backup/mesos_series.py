"""Only data that continues a series of snapshots may extend or prune it. Python 3.6.

A series belongs to a source: the id of a volume, or for a directory the name of its host. It begins with generation 0,
and each restore begins another, whose number is its time in milliseconds. The host keeps the generation of its data in
a mark. The store has a claim SOURCE@GENERATION for each restore. Data continues its series if it has a mark, and no
claim is later.

A directory that is restored on another host moves there. That leaves a claim for both hosts, which ends the former
host's series, and a record FORMER>HOST@GENERATION, which earlier versions take for the claim of an unknown source.
"""

import contextlib
import json
import os
import stat
import time
import urllib.parse
from typing import Dict, List, NamedTuple, Optional

from mesos_contents import walk
from mesos_records import is_beside_records, read_record, update_record
from mesos_restic import Json, set_location
from mesos_stores import MANIFEST, open_store

# Added to the source of data without a mark, so that restic prunes its snapshots separately.
APART = "~apart"


def attribute_name(settings: Json) -> str:
    return f"trusted.pulumi-mesos.{settings['cluster']}.{settings['name']}"


def read_attribute(settings: Json, place: Json) -> Optional[Json]:
    with contextlib.suppress(OSError, ValueError):
        mark: Json = json.loads(os.getxattr(place["path"], attribute_name(settings)))
        if mark["source"] == place["source"]:
            return mark
    return None


def read_mark(settings: Json, place: Json) -> Optional[Json]:
    """None if this data was neither saved nor restored."""
    record = read_record(settings["name"])
    mark: Optional[Json] = record["marks"].get(place["source"])
    on_disk = read_attribute(settings, place)
    if mark is not None:
        is_disk_replaced = mark["isOnDisk"] and mark["path"] == place["path"] and on_disk is None
        return None if is_disk_replaced else mark
    if on_disk is not None:
        # The data's disk has outlived the system's. It counts unless the directory was emptied as well.
        files = (status for _, status in walk(place["path"], []) if not stat.S_ISDIR(status.st_mode))
        return on_disk if any(status.st_ctime <= on_disk["written"] for status in files) else None
    return {"generation": 0, "timeMs": 1000 * record["inheritedTime"]} if record["inheritedTime"] else None


def write_mark(settings: Json, place: Json, mark: Json) -> None:
    """On another disk than the host's records, the directory gets a copy: either disk can be lost alone."""
    mark = dict(mark, source=place["source"], path=place["path"], written=time.time(), isOnDisk=False)
    if not is_beside_records(place["path"]):
        # Not every file system has such attributes.
        with contextlib.suppress(OSError):
            folder = os.open(place["path"], os.O_DIRECTORY)
            try:
                os.setxattr(folder, attribute_name(settings), json.dumps(mark).encode())
                os.fsync(folder)
                mark["isOnDisk"] = True
            finally:
                os.close(folder)
    marks = read_record(settings["name"])["marks"]
    update_record(settings["name"], marks={**marks, place["source"]: mark})


class Move(NamedTuple):
    """Of a directory, between two hosts."""

    generation: int
    origin: str
    target: str


class Claims:
    def __init__(self, settings: Json) -> None:
        self.host = settings["host"]
        self.store = open_store(dict(settings, to=f"{set_location(settings)}/.series"))
        self.generations: Dict[str, List[int]] = {}
        for source, _, number in (name.rpartition("@") for name in self.store.names()):
            if number.isdigit():
                self.generations.setdefault(urllib.parse.unquote(source), []).append(int(number))

    @property
    def moves(self) -> List[Move]:
        """The oldest first."""
        pairs = ((name.partition(">"), numbers) for name, numbers in self.generations.items() if ">" in name)
        return sorted(Move(number, origin, target) for (origin, _, target), numbers in pairs for number in numbers)

    def follow_moves(self, host: str, generation: int) -> str:
        """Where the directory is now that was on `host` in that generation."""
        for move in self.moves:
            if move.origin == host and move.generation > generation:
                host, generation = move.target, move.generation
        return host

    def latest(self, source: str) -> int:
        return max(self.generations.get(source, [0]))

    def next_generation(self, *sources: str) -> int:
        """Later than all claims, even on a host whose clock is behind."""
        return max(round(1000 * time.time()), *(self.latest(source) + 1 for source in sources))

    def is_given_up(self, source: str, mark: Optional[Json]) -> bool:
        """A volume with a new id may have been given up before its first snapshot, and so under its former id."""
        if mark is None:
            return False
        sources = [source, mark.get("formerSource", source)]
        # Once the store knows of a move, the former host is free to have another directory.
        if mark["generation"] > self.latest(source):
            sources.append(mark.get("formerHost", source))
        return any(mark["generation"] < self.latest(one) for one in sources)

    def was_given_up(self, source: str, generation: int, time_ms: int) -> bool:
        """For a snapshot. Its host may have had an older program, or a full store may have delayed the claim."""
        return any(generation < later <= time_ms for later in self.generations.get(source, []))

    def publish(self, source: str, mark: Json) -> None:
        """A volume with a new id, or a directory on a new host, also ends its former series."""
        moved = [f"{mark['formerHost']}>{source}", mark["formerHost"]] if "formerHost" in mark else []
        for one in (*moved, mark.get("formerSource", source), source):
            if mark["generation"] > self.latest(one):
                folder = f"{urllib.parse.quote(one, safe='')}@{mark['generation']}"
                self.store.publish(folder, {MANIFEST: json.dumps({"host": self.host}).encode()})
                self.generations.setdefault(one, []).append(mark["generation"])
