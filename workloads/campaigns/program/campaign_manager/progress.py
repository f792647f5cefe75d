"""What the manager reports about its tasks: `Progress` in manager.ts."""

import statistics
import time
from typing import List, Optional

from .dispatcher import Dispatcher
from .flow import Flow
from .plan import STEP, Json
from .record import Reader
from .summary import count_tasks

MAX_CAUSES = 20
EXAMPLES = 5
# Finished tasks that it takes to call another one slow.
MIN_PEERS = 3


def group_failures(record: Reader) -> List[Json]:
    groups = record.sql(
        "SELECT cause_group, count(*), sum(state = 'failed') FROM tasks WHERE cause_group IS NOT NULL"
        " GROUP BY 1 ORDER BY 2 DESC LIMIT ?",
        MAX_CAUSES,
    )
    failures = []
    for group, count, failed in groups.fetchall():
        tasks = record.sql("SELECT id, cause FROM tasks WHERE cause_group = ? LIMIT ?", group, EXAMPLES).fetchall()
        hosts = record.sql("SELECT DISTINCT host FROM tasks WHERE cause_group = ? LIMIT ?", group, EXAMPLES)
        examples = {"tasks": [task["id"] for task in tasks], "hosts": sorted(host for (host,) in hosts if host)}
        failures.append({"cause": tasks[0]["cause"], "count": count, "failed": failed, **examples})
    return failures


class Progress:
    def __init__(self, flow: Flow, dispatcher: Dispatcher) -> None:
        self._flow = flow
        self._dispatcher = dispatcher
        self._findings: Json = {}
        self._findings_expire = 0.0

    def _read_findings(self, is_fresh: bool) -> Json:
        """These take long if very many tasks fail, so they get at most a fiftieth of the manager's time."""
        start = time.monotonic()
        if is_fresh or start >= self._findings_expire:
            record = self._flow.record
            self._findings = {
                "failures": group_failures(record),
                "twins": self._flow.find_twins(),
                "losses": self._dispatcher.starts.group_losses(),
                "shortfall": self._dispatcher.space.forecast(),
            }
            self._findings_expire = start + 50 * (time.monotonic() - start)
        return self._findings

    def _list_slow(self, now: float) -> List[Json]:
        slow = []
        for name, keys in self._flow.plan.stage_spans():
            samples = self._dispatcher.durations[name]
            if len(samples) < MIN_PEERS:
                continue
            typical_sec = statistics.median(samples)
            limit_sec = max(5 * typical_sec, 2 * max(samples), self._flow.plan.settings["replaceWorkerSec"])
            for key, (host, began) in self._dispatcher.running.items():
                if key in keys and now - began > limit_sec:
                    task = self._flow.plan.task_id(key)
                    slow.append({"task": task, "host": host, "sec": now - began, "typicalSec": typical_sec})
        return slow

    def _estimate_remaining_sec(self, stages: List[Json], now: float) -> Optional[float]:
        """Assumes that as many tasks keep running as now, and that untried stages are like the others."""
        running = self._dispatcher.running
        means = {name: sum(samples) / len(samples) for name, samples in self._dispatcher.durations.items() if samples}
        if not means or not running:
            return None
        default = statistics.mean(means.values())
        left = [
            max(0.0, means.get(self._flow.plan.stage(key)["name"], default) - (now - place.began))
            for key, place in running.items()
        ]
        waiting_sec: float = sum(stage["waiting"] * means.get(stage["name"], default) for stage in stages)
        return max(*left, (sum(left) + waiting_sec) / len(running))

    def _find_peaks(self, keys: range) -> Json:
        peaks: Json = {}
        for index in range(keys.start // STEP, keys.stop // STEP + 1):
            for name, mib in self._dispatcher.starts.peaks.get(index, {}).items():
                peaks[name] = max(mib, peaks.get(name, 0))
        return peaks

    def describe(self, is_fresh: bool) -> Json:
        record, running, now = self._flow.record, self._dispatcher.running, time.time()
        spans = self._flow.plan.stage_spans()
        stages = [
            {"name": name, **count_tasks(record, keys, sum(key in keys for key in running))} for name, keys in spans
        ]
        return {
            "tasks": {name: sum(stage[name] for stage in stages) for name in stages[0] if name != "name"},
            "stages": [{**stage, **self._find_peaks(keys)} for stage, (_, keys) in zip(stages, spans)],
            "running": [
                {**self._dispatcher.attempts[key].description, "host": host, "sec": round(now - began)}
                for key, (host, began) in sorted(running.items(), key=lambda item: item[1].began)
            ],
            "slow": self._list_slow(now),
            "avoided": self._dispatcher.health.describe_avoided(),
            "remainingSec": self._estimate_remaining_sec(stages, now),
            "moved": record.facts.get("moved", 0),
            "undeclared": record.facts.get("undeclared", []),
            "areFailuresTolerated": self._flow.are_failures_tolerated(),
            "surplus": record.count("surplus"),
            **self._dispatcher.describe_obstacles(),
            **self._read_findings(is_fresh),
        }
