"""The record of every start of a task on a worker, and of why it ended."""

import time
from typing import Dict, List, Optional, Set

from .plan import STEP, Json
from .record import Reader, Record
from .report import Report

LOST_WORKER = "its worker was lost"
HISTORY = 10
MAX_REASONS = 5


def to_mib(kib: Optional[int]) -> Optional[int]:
    return None if kib is None else -(-kib // 1024)


def count_starts(record: Reader, key: int) -> int:
    return int(record.sql("SELECT total(1) FROM starts WHERE task = ?", key).fetchone()[0])


def list_history(record: Reader, key: int, limit: int = HISTORY) -> List[Json]:
    """`TaskStart` in clients/batch/types.ts."""
    history = []
    for row in record.sql("SELECT * FROM starts WHERE task = ? ORDER BY number DESC LIMIT ?", key, limit):
        start = {
            "host": row["host"] or None,
            "began": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(row["began"])),
            "sec": row["sec"] and round(row["sec"], 1),
            "end": row["reason"],
            "peakMemMiB": row["mem"],
            "peakDiskMiB": row["disk"],
        }
        history.append({name: value for name, value in start.items() if value is not None})
    return history[::-1]


class Starts:
    def __init__(self, record: Record) -> None:
        self._record = record
        # What hosts call themselves, by their names in the campaign.
        self.nodes: Dict[str, Set[str]] = {}
        # By the index of the step.
        self.peaks: Dict[int, Dict[str, int]] = {}
        for row in record.sql("SELECT * FROM starts WHERE kind = 'running'").fetchall():
            record.write_start({**dict(row), "kind": "stopped", "reason": "the campaign's manager stopped"})
        query = f"SELECT task / {STEP}, host, node, max(mem), max(disk) FROM starts GROUP BY 1, 2, 3"
        for row in record.sql(query):
            self._learn(*row)

    def _learn(self, step: int, host: str, node: Optional[str], mem: Optional[int], disk: Optional[int]) -> None:
        if node is not None:
            self.nodes.setdefault(host, set()).add(node)
        peaks = self.peaks.setdefault(step, {})
        for name, mib in (("peakMemMiB", mem), ("peakDiskMiB", disk)):
            if mib is not None:
                peaks[name] = max(mib, peaks.get(name, 0))

    def begin(self, key: int, host: str, began: float) -> Json:
        (last,) = self._record.sql("SELECT max(number) FROM starts WHERE task = ?", key).fetchone()
        start = {"task": key, "number": (last or 0) + 1, "host": host, "began": began, "kind": "running"}
        self._record.write_start(start)
        return start

    def discard(self, start: Json) -> None:
        """For a task that has only stepped back from its worker."""
        self._record.sql("DELETE FROM starts WHERE task = ? AND number = ?", start["task"], start["number"])

    def end(self, start: Json, kind: str, reason: str, sec: Optional[float], report: Optional[Report] = None) -> None:
        node = mem = disk = None
        if report is not None:
            node = next(iter(report.list_values("node")), None)
            mem, disk = to_mib(report.find_largest("memKiB")), to_mib(report.find_largest("diskKiB"))
        self._learn(start["task"] // STEP, start["host"], node, mem, disk)
        facts = {"kind": kind, "reason": reason, "sec": sec, "node": node, "mem": mem, "disk": disk}
        self._record.write_start({**start, **facts})

    def list_lost_in_a_row(self, key: int) -> List[str]:
        """The reasons, the latest first. Evictions are not the task's fault, so they are left out."""
        reasons = []
        query = (
            "SELECT kind, reason FROM starts WHERE task = ? AND kind IN ('lost', 'done', 'failed') ORDER BY number DESC"
        )
        for kind, reason in self._record.sql(query, key):
            if kind != "lost":
                break
            reasons.append(reason)
        return reasons

    def group_losses(self) -> List[Json]:
        query = (
            "SELECT reason, count(*) AS count, total(sec) AS sec FROM starts WHERE kind IN ('lost', 'evicted')"
            " GROUP BY 1 ORDER BY 2 DESC LIMIT ?"
        )
        return [dict(row) for row in self._record.sql(query, MAX_REASONS)]
