"""How tasks move between their states, and what that means for the tasks that read their results."""

import glob
import hashlib
import json
import os
from typing import Any, List, Optional

from . import files
from .downloads import Downloads
from .files import Result
from .plan import STEP, Json, Plan
from .record import Record

PENDING = ("queued", "retry", "handed")
# What a finished run has. They would mislead while it goes on.
FINAL_FILES = ("results.sha256", "_outputs", "summary.json", "summary.html", "summary.svg")
# Results up to this size, such as a count of events, can be equal by chance.
CHANCE_BYTES = 32


class Flow:
    def __init__(self, record: Record, plan: Plan) -> None:
        self.record = record
        self.plan = plan
        self.downloads = Downloads(plan.assignment.get("referenceFolder"))

    def add_planned_tasks(self) -> None:
        """Makes the record's tasks those of the plan. Finished ones that the plan has dropped keep their results."""
        record = self.record
        for step in self.plan.steps:
            first, stop = step.keys.start, step.keys.stop
            (present,) = record.sql("SELECT count(*) FROM tasks WHERE key >= ? AND key < ?", first, stop).fetchone()
            if present < len(step.keys):
                state = "queued" if first < STEP else "blocked"
                rows = ((key, step.id_format % (key % STEP), state) for key in step.keys)
                record.database.executemany("INSERT OR IGNORE INTO tasks (key, id, state) VALUES (?, ?, ?)", rows)
            record.sql("UPDATE tasks SET state = 'done' WHERE state = 'surplus' AND key >= ? AND key < ?", first, stop)
            beyond = (stop, 2**62 if self.plan.is_last(first) else first + STEP)
            record.sql("UPDATE tasks SET state = 'surplus' WHERE state = 'done' AND key >= ? AND key < ?", *beyond)
            record.sql("DELETE FROM tasks WHERE state != 'surplus' AND key >= ? AND key < ?", *beyond)
        record.recount()

    def reconsider_all(self) -> None:
        for step in self.plan.steps[1:]:
            for key in step.keys:
                self._reconsider(key)

    def are_failures_tolerated(self) -> bool:
        return self.record.count("failed", keys=self.plan.steps[0].keys) <= self.plan.tolerated_failures

    def find_twins(self) -> Optional[Json]:
        """`twins` in manager.ts."""
        if not self.plan.production or self.plan.production.get("allowIdenticalResults"):
            return None
        jobs = self.plan.steps[0].keys
        groups = self.record.sql(
            "SELECT count(*), size, min(task), max(task) FROM results INDEXED BY result_digests"
            " WHERE sha256 IN (SELECT sha256 FROM tasks INDEXED BY task_twins CROSS JOIN results ON task = key"
            " WHERE twin IS NOT NULL AND position = 0)"
            " AND position = 0 AND task < ? GROUP BY sha256 HAVING count(*) > 1 ORDER BY size DESC",
            jobs.stop,
        ).fetchall()
        if not groups:
            return None
        count, size, *example = groups[0]
        are_all_equal = count == self.record.count("done", keys=jobs) and not self.record.count(*PENDING, keys=jobs)
        return {
            "count": sum(group[0] - 1 for group in groups),
            "example": list(map(self.plan.task_id, example)),
            "isFault": size > CHANCE_BYTES or are_all_equal,
        }

    def repeats_events(self) -> bool:
        twins = self.find_twins()
        return bool(twins and twins["isFault"])

    def find_basis(self, key: int) -> Optional[str]:
        """A digest of what the task's result would be made from now. None while its inputs are incomplete."""
        sources = self.plan.sources(key)
        if not sources:
            return ""
        query = "SELECT state FROM tasks WHERE key >= ? AND key < ?"
        for (state,) in self.record.sql(query, sources.start, sources.stop):
            is_left_out = state == "failed" and self.plan.is_job(sources.start) and self.are_failures_tolerated()
            if state not in ("done", "empty") and not is_left_out:
                return None
        if self.plan.is_last(key) and self.repeats_events():
            return None
        inputs = [(result.name, result.sha256) for result in self.record.results(sources)]
        recipe = [self.plan.stage(key)["command"], self.plan.result_names(key), self.plan.upload_url(key), inputs]
        return hashlib.sha256(json.dumps(recipe).encode()).hexdigest()[:32]

    def _reconsider(self, key: Optional[int]) -> None:
        """Blocks or queues a task according to its inputs. A result stays if they come out the same again."""
        if key is None or key < STEP:
            return
        task, basis = self.record.task(key), self.find_basis(key)
        state = task["state"]
        if state == "handed":
            return
        if basis is None:
            if state not in ("done", "blocked"):
                self.reset(key, "blocked")
        elif not self.record.keys_in("done", self.plan.sources(key), 1):
            if state != "empty":
                self.reset(key, "empty")
        elif state in ("blocked", "empty") or basis != task["basis"]:
            self.reset(key, basis=basis, unsent=None)

    def _follow_up(self, key: int) -> None:
        self._reconsider(key)
        self._reconsider(self.plan.reader(key))

    def reset(self, key: int, state: str = "queued", **values: Any) -> None:
        """Gives a task all its retries back, and sets its results aside."""
        self.reopen()
        names = [result.name for result in self.record.results_of(key)]
        cleared = dict.fromkeys(("cause", "cause_group", "twin"))
        self.record.settle(key, [], state=state, charged=0, **{**cleared, **values})
        if names:
            self.record.commit()
            files.set_aside(names)
        self._follow_up(key)

    def put_back(self, key: int, **values: Any) -> None:
        """Queues a task whose attempt has ended without a result, and without any fault of its own."""
        if self.plan.has(key):
            self.record.update(key, state="retry" if self.record.task(key)["cause"] else "queued", **values)
            self._follow_up(key)

    def record_done(self, key: int, results: List[Result], **values: Any) -> None:
        twin = None
        if self.plan.is_job(key):
            query = "SELECT task FROM results WHERE sha256 = ? AND position = 0 AND task < ? AND task != ? LIMIT 1"
            for (other,) in self.record.sql(query, results[0].sha256, STEP, key):
                twin = self.plan.task_id(other)
        cleared = dict.fromkeys(("cause", "cause_group", "unsent", "remains"))
        self.record.settle(key, results, state="done", twin=twin, **cleared, **values)

    def finish(self, key: int, results: List[Result], **values: Any) -> None:
        self.record_done(key, results, **values)
        self._follow_up(key)

    def fail(self, key: int, is_final: bool = False, **values: Any) -> None:
        task = self.record.task(key)
        state = "failed" if is_final or task["charged"] >= self.plan.settings["retries"] else "retry"
        self.record.settle(key, [], state=state, failures=task["failures"] + 1, charged=task["charged"] + 1, **values)
        # A manager may have been killed between storing a result and recording it.
        files.set_aside(self.plan.result_names(key))
        self._follow_up(key)

    def forgive(self, key: int) -> None:
        """Gives back the retry that a faulty host has cost."""
        if not self.plan.has(key):
            return
        task = self.record.task(key)
        if task["charged"] > 0 and task["state"] != "done":
            state = "retry" if task["state"] == "failed" else task["state"]
            self.record.update(key, charged=task["charged"] - 1, state=state)
            self._follow_up(key)

    def note_contested(self, keys: List[int]) -> None:
        """These tasks have attempts that were given up during their upload, and may still overwrite their files."""
        if keys:
            self.record.set_fact("contested", sorted({*self.record.facts.get("contested", []), *keys}))

    def retry_failed(self) -> int:
        keys = self.record.keys_in("failed")
        for key in keys:
            self.reset(key, failed_on="")
        return len(keys)

    def reopen(self) -> None:
        """Withdraws the summary of a run that has ended."""
        if self.record.facts.get("summary") is not None:
            self.record.set_fact("summary", None)
            self.record.commit()
            for name in [*FINAL_FILES, *filter(os.path.islink, glob.glob(f"{files.MERGED}*"))]:
                files.remove(name)
