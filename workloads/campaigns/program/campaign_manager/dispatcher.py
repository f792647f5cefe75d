"""Keeps Work Queue supplied with tasks, and records what comes back."""

import logging
import statistics
import time
from collections import defaultdict, deque
from typing import Deque, Dict, FrozenSet, List, Optional, Set

from .attempt import Attempt
from .engine import Engine, Outcome, Place
from .flow import Flow
from .health import Health
from .plan import STEP
from .retries import Retries

RETRY_PRIORITY = 1000
SHORT_TURN_SEC = 0.5
SAMPLES = 200


class Dispatcher:
    def __init__(self, flow: Flow, engine: Engine) -> None:
        self._flow = flow
        self._engine = engine
        self._retries = Retries(flow.record)
        # The retries that wait in Work Queue while their hosts are blocked.
        self._offered: List[int] = []
        self._offer_avoids: FrozenSet[str] = frozenset()
        self._offer_time = 0.0
        self._free_host: Optional[str] = None
        self.attempts: Dict[int, Attempt] = {}
        self.running: Dict[int, Place] = {}
        self.health = Health(self._replace_worker_sec)
        self.last_activity = time.time()
        # Of the latest successes, by stage.
        self.durations: Dict[str, Deque[float]] = defaultdict(lambda: deque(maxlen=SAMPLES))
        # Where tasks succeeded before this manager started. Retries wait for these hosts as they did then.
        self._earlier_hosts: Set[str] = set()
        query = "SELECT sec, host FROM tasks WHERE state = 'done' AND key >= ? AND key < ? ORDER BY key DESC LIMIT ?"
        for name, keys in flow.plan.stage_spans():
            successes = list(flow.record.sql(query, keys.start, keys.stop, SAMPLES))
            self.durations[name].extend(sec for sec, _ in successes if sec)
            self._earlier_hosts.update(host for _, host in successes if host)

    @property
    def _replace_worker_sec(self) -> float:
        return float(self._flow.plan.settings["replaceWorkerSec"])

    @property
    def _room(self) -> int:
        return max(0, int(self._flow.plan.settings["window"]) - len(self.attempts))

    def trust_all_hosts(self) -> None:
        self.health = Health(self._replace_worker_sec)

    def supply(self) -> None:
        """Later stages go first, so that no stage waits for the end of another."""
        self._offer_retries()
        for step in reversed(self._flow.plan.steps):
            for key in self._flow.record.keys_in("queued", step.keys, self._room):
                self._submit(key, key // STEP)
        self._engine.block(self.health.list_resting() | (self._offer_avoids if self._offered else frozenset()))

    def _submit(self, key: int, priority: Optional[int]) -> None:
        """Without a priority, the task gets the place that has just become free."""
        attempt = Attempt(self._flow, key)
        if priority is None:
            self._engine.submit_next(key, attempt.order)
        else:
            self._engine.submit(key, attempt.order, RETRY_PRIORITY if attempt.unsent else priority)
        self._flow.record.update(key, state="handed")
        self.attempts[key] = attempt

    def _offer_retries(self) -> None:
        free_host, self._free_host = self._free_host, None
        self._offered = [key for key in self._offered if key in self.attempts and self._engine.is_waiting(key)]
        if not self._retries.load(self._offered):
            return
        is_queue_empty = len(self._engine.list_waiting()) == len(self._offered)
        # Work Queue fetches all results before it starts a task, so even a short turn can take several rounds.
        is_block_harmless = is_queue_empty and free_host not in self._offer_avoids
        turn_sec = self._replace_worker_sec / 3 if is_block_harmless else SHORT_TURN_SEC
        if self._offered and time.time() - self._offer_time < turn_sec:
            return
        for key in self._offered:
            self.take_back(key)
        self._offered = []
        self._retries.load([])
        avoided = self._list_avoided_hosts()
        for key in [key for key, hosts in avoided.items() if not hosts][: self._room]:
            self._submit(key, RETRY_PRIORITY)
            is_queue_empty = False
        restricted = {key: hosts for key, hosts in avoided.items() if hosts}
        self._offered = self._retries.choose(restricted, free_host, is_queue_empty)[: self._room]
        self._offer_time = time.time()
        for key in self._offered:
            self._offer_avoids = avoided[key]
            self._submit(key, RETRY_PRIORITY if is_queue_empty else None)

    def _list_avoided_hosts(self) -> Dict[int, FrozenSet[str]]:
        usable = self._earlier_hosts.union(self._engine.addresses) - self.health.list_resting() - self.health.blamed
        busy = {place.host for place in self.running.values()}
        # A busy host soon has room, unless its task hangs.
        typical_sec = max((statistics.median(samples) for samples in self.durations.values() if samples), default=3600)
        idle_sec = self._replace_worker_sec
        busy_sec = 3 * max(idle_sec, typical_sec)
        retries = self._retries
        avoided = {key: retries.hosts_to_avoid(key, usable, busy, idle_sec, busy_sec) for key in retries.list_keys()}
        return {key: hosts and hosts | self.health.blamed for key, hosts in avoided.items()}

    def take_back(self, key: int) -> None:
        """Ends an attempt without counting it."""
        self._engine.cancel(key)
        self.running.pop(key, None)
        self.attempts.pop(key).clean_up()
        self._flow.put_back(key)

    def take_back_waiting(self) -> None:
        for key in self.attempts.keys() & self._engine.list_waiting():
            self.take_back(key)

    def collect(self, excuse_failures: bool) -> None:
        ended = self._engine.wait()
        if ended:
            self._conclude(*ended, is_excused=excuse_failures)

    def end(self, key: int, reason: str, is_final: bool = False) -> None:
        """Ends a running attempt as failed."""
        place = self.running[key]
        self._engine.cancel(key)
        self._conclude(key, Outcome(place, time.time() - place.began, 137, reason), is_final=is_final)

    def _conclude(self, key: int, outcome: Outcome, is_excused: bool = False, is_final: bool = False) -> None:
        attempt = self.attempts.pop(key)
        self.running.pop(key, None)
        self._retries.forget(key)
        self.last_activity = time.time()
        ending = attempt.conclude(outcome, is_excused, is_final)
        attempt.clean_up()
        task = self._flow.record.task(key)
        if ending == "done":
            self._free_host = outcome.place.host
            if not attempt.unsent:
                self.durations[attempt.order.category].append(outcome.sec)
            if task["unsent"] is None:
                self.health.note_success(key, outcome.place)
        elif ending == "failed":
            logging.info("%s failed on %s: %s", attempt.id, outcome.place.host, task["cause"])
            if not is_final:
                place = outcome.place if outcome.has_run else Place("", 0)
                self.health.note_failure(key, place, outcome.sec, attempt.is_first)
                self.survey()
        self._flow.record.commit()

    def survey(self) -> None:
        """Finds out what runs where, and judges the hosts."""
        self.running = {key: place for key, place in self._engine.list_running().items() if key in self.attempts}
        for key in list(filter(self._engine.is_declined, self.running)):
            self.take_back(key)
        if self.running:
            self.last_activity = time.time()
        for key in self.health.judge(list(self.running.values())):
            self._flow.forgive(key)

    def enforce_time_limits(self) -> None:
        for key, place in list(self.running.items()):
            limit_sec = self.attempts[key].limit_sec
            if limit_sec and time.time() - place.began > limit_sec and self._engine.is_executing(key):
                self.end(key, f"it exceeded its time limit of {limit_sec} s")
