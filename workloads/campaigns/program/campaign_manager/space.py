"""Judges by the recorded sizes of results what fits on the campaign's disk, and what a task needs on its worker."""

import os
from collections import defaultdict, deque
from typing import Deque, Dict, NamedTuple, Optional

from .flow import PENDING, Flow
from .plan import STEP, Json

MIB = 2**20
SAMPLES = 200


class DiskRequest(NamedTuple):
    mib: int
    # For the inputs alone.
    least_mib: int


def request_disk(flow: Flow, key: int) -> DiskRequest:
    """A merge's result is at most as large as its inputs. The request grows by doubling, so that workers are reused."""
    stage = flow.plan.stage(key)
    declared: int = stage["resources"]["diskMiB"]
    least = sum(result.size for result in flow.record.results(flow.plan.sources(key))) // MIB + 1
    if stage["kind"] != "merge" and least <= declared:
        return DiskRequest(declared, least)
    ample = declared << (2 * least // declared).bit_length()
    return DiskRequest(max(declared, least, min(ample, flow.plan.settings.get("workerDiskMiB", ample))), least)


class Space:
    def __init__(self, flow: Flow) -> None:
        self._flow = flow
        # The bytes that the latest tasks have put on this host, by the index of their step.
        self._sizes: Dict[int, Deque[int]] = defaultdict(lambda: deque(maxlen=SAMPLES))
        query = (
            "SELECT total(size * (url IS NULL)) FROM results WHERE task >= ? AND task < ?"
            " GROUP BY task ORDER BY task DESC LIMIT ?"
        )
        for index, step in enumerate(flow.plan.steps):
            rows = flow.record.sql(query, step.keys.start, step.keys.stop, SAMPLES)
            self._sizes[index].extend(int(size) for (size,) in rows)

    def note_size(self, key: int, size: int) -> None:
        self._sizes[key // STEP].append(size)

    def find_mean(self, index: int) -> float:
        sizes = self._sizes[index]
        return sum(sizes) / len(sizes) if sizes else 0

    def find_largest(self, index: int) -> int:
        return max(self._sizes[index], default=0)

    def measure_room(self) -> int:
        """The bytes that results may still take."""
        found = os.statvfs("results")
        return found.f_bavail * found.f_frsize - int(self._flow.plan.settings["reserveBytes"])

    def count_fitting(self, index: int, room: float) -> Optional[int]:
        """How many further tasks of a step may start. None if its results take no space."""
        largest = self.find_largest(index)
        if largest == 0:
            return None
        return 0 if room < largest else 1 + int((room - largest) / self.find_mean(index))

    def forecast(self) -> Optional[Json]:
        """`shortfall` in manager.ts. Until a merge has results, it is taken to keep the size of its inputs."""
        plan, record = self._flow.plan, self._flow.record
        lasting = passing = total = 0.0
        ratio = 1.0
        for index, step in enumerate(plan.steps):
            previous, first = total, step.keys.start
            if self._sizes[index]:
                total = self.find_mean(index) * len(step.keys)
                ratio = min(1, total / previous) if previous and step.stage["kind"] == "merge" else 1
            else:
                total = previous * ratio if step.stage["kind"] == "merge" else 0
            left = 0 if plan.upload_url(first) else total * record.count("blocked", *PENDING, keys=step.keys)
            if plan.is_partial(first):
                passing = max(passing, left / len(step.keys))
            else:
                lasting += left / len(step.keys)
        room = self.measure_room()
        if lasting + passing <= max(0, room):
            return None
        return {"neededBytes": lasting + passing, "freeBytes": max(0, room)}
