"""A campaign's manager on the fake of Work Queue, with a disk whose size the test sets."""

import os
import types
from pathlib import Path
from typing import Any, Callable, Dict, List, Optional

import pytest
from fake_clock import Clock
from fake_work_queue import Pool, library

# isort: split
from campaign_manager.query import list_tasks
from campaign_manager.record import Reader
from campaign_manager.run import Run

MIB = 2**20


def make_stage(name: str, kind: str, **more: Any) -> Dict[str, Any]:
    return {
        **{"name": name, "kind": kind, "fanIn": 1, "command": name, "parts": [name], "steps": "", "scripts": {}},
        "placeholders": [],
        "resources": {"cores": 1, "memMiB": 1, "diskMiB": 10, "gpus": 0},
        "verdict": False,
        "outputs": [{"file": "{output}", "suffix": ".out"}],
        **more,
    }


def make_settings(jobs: int, fan_in: int = 0, **more: Any) -> Dict[str, Any]:
    return {
        **{"name": "test", "kind": "production", "project": "test", "port": 1, "catalogs": [], "transfersUrl": ""},
        "production": {"jobs": jobs, "seed": 1, "eventsPerJob": 1, "maxFailedPercent": 0},
        "stages": [make_stage("job", "job"), *([make_stage("merge", "merge", fanIn=fan_in)] if fan_in else [])],
        **{"retries": 3, "files": [], "credentials": {}, "replaceWorkerSec": 55, "reserveBytes": 0},
        **more,
    }


class Bed:
    def __init__(self, clock: Clock, monkeypatch: pytest.MonkeyPatch) -> None:
        self.clock = clock
        self.pool = Pool(clock)
        self.disk_bytes: Optional[int] = None
        self._next_tick = 0.0
        monkeypatch.setattr(library, "WorkQueue", lambda _: self.pool, raising=False)
        monkeypatch.setattr(os, "fsync", lambda _: None)
        monkeypatch.setattr(os, "statvfs", lambda _: types.SimpleNamespace(f_bavail=self._measure_free(), f_frsize=1))

    def _measure_free(self) -> int:
        if self.disk_bytes is None:
            return 2**50
        return self.disk_bytes - sum(path.stat().st_size for path in Path("results").iterdir())

    def start(self, settings: Dict[str, Any]) -> None:
        """A manager that is running is killed: what it has not committed is lost."""
        if hasattr(self, "run"):
            self.run._record.database.close()
            self.pool.__del__()
            self.pool._task_table.clear()
        self.run: Run = Run(settings)
        self.run._record.sql("PRAGMA synchronous = OFF")
        self.run.is_held = False

    def step(self) -> None:
        """One round of `serve` in __main__.py."""
        if self.clock.now >= self._next_tick:
            self.run.tick()
            self._next_tick = self.clock.now + 0.9
        if not self.run.work():
            self.clock.sleep(1)

    def wait(self, sec: float) -> None:
        deadline = self.clock.now + sec
        self.until(lambda: self.clock.now >= deadline, sec + 10)

    def until(self, is_so: Callable[[], object], limit_sec: float = 3600) -> float:
        """Returns the time that it has taken."""
        start = self.clock.now
        for _ in range(100_000):
            if is_so() or self.clock.now - start > limit_sec:
                break
            self.step()
        assert is_so(), self.report()
        return self.clock.now - start

    def report(self) -> Dict[str, Any]:
        return self.run.report(True)

    def finish(self) -> Dict[str, Any]:
        self.until(lambda: self.run.phase == "ended")
        return dict(self.report()["summary"])

    def read_history(self) -> Dict[str, List[Dict[str, Any]]]:
        self.run.tick()
        return {task["task"]: task["history"] for task in (list_tasks(Reader(), "", "") or {})["tasks"]}
