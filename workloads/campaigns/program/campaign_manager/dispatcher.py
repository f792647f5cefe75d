"""Keeps Work Queue supplied with tasks, and records what comes back."""

import logging
import statistics
import time
from collections import Counter, defaultdict, deque
from typing import Deque, Dict, FrozenSet, List, NamedTuple, Optional, Set

from . import files, merges
from .attempt import Attempt, Ending
from .engine import Engine, Outcome, Place, Turn, Workers
from .flow import Flow
from .health import Health
from .obstacles import Obstacles
from .openings import Openings
from .orders import Terms
from .plan import STEP, Json
from .retries import Retries
from .space import Space, request_disk
from .starts import Starts

SAMPLES = 200
Avoided = Dict[int, FrozenSet[str]]
PROBE_KEY = 0
# How long a task that has lost its worker waits for the framework's reason, which decides whether it has failed.
EXPLAINED_WITHIN_SEC = 20


class Loss(NamedTuple):
    worker_id: str
    outcome: Outcome
    deadline: float


class Dispatcher:
    def __init__(self, flow: Flow, engine: Engine) -> None:
        self._flow = flow
        self._engine = engine
        self._retries = Retries(flow.record)
        self._openings = Openings(lambda: engine.survey_workers().idle)
        self.starts = Starts(flow.record)
        self._obstacles = Obstacles(flow, self.starts)
        self.space = Space(flow)
        self.attempts: Dict[int, Attempt] = {}
        # Of attempts that wait for the reason.
        self._losses: Dict[int, Loss] = {}
        self.workers = Workers()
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
    def running(self) -> Dict[int, Place]:
        """The attempts that are on workers. The probe is no attempt, and runs only while there is none."""
        return {} if PROBE_KEY in self._engine.running else self._engine.running

    @property
    def _replace_worker_sec(self) -> float:
        return float(self._flow.plan.settings["replaceWorkerSec"])

    def trust_all_hosts(self) -> None:
        self.health = Health(self._replace_worker_sec)

    def supply(self) -> None:
        """Later steps go first, so that no stage waits for the end of another."""
        plan, record, engine = self._flow.plan, self._flow.record, self._engine
        avoided = self._list_avoided_hosts()
        running = Counter(key // STEP for key in self.running)
        free_bytes = self.space.measure_room()
        room = free_bytes - sum(count * self.space.find_mean(index) for index, count in running.items())
        window = plan.settings.get("window", STEP) - len(self.running)
        self._obstacles.lack_of_room = None
        lefts = {}
        for index, step in reversed(list(enumerate(plan.steps))):
            ready = record.count("queued", "retry", keys=step.keys) + len(self._list_waiting(index))
            fitting = self.space.count_fitting(index, room) if ready else None
            if fitting == 0:
                self._obstacles.lack_of_room = {
                    "freeBytes": max(0, room),
                    "resultBytes": self.space.find_largest(index),
                }
            admitted = max(0, min(ready, window, ready if fitting is None else fitting))
            if ready:
                self._fill(index, admitted, avoided, free_bytes)
            handed = len(self._list_waiting(index))
            window -= handed
            room -= handed * self.space.find_mean(index)
            lefts[index] = max(0, admitted - handed)
        engine.announce({key: lefts[key // STEP] for key in engine.waiting}, sum(lefts.values()))
        engine.block(
            self.health.list_resting() | self._obstacles.outages.list_paused() | self._list_unwanted_hosts(avoided)
        )

    def _list_waiting(self, index: int) -> List[int]:
        return [key for key in self._engine.waiting if key // STEP == index]

    def _fill(self, index: int, admitted: int, avoided: Avoided, free_bytes: int) -> None:
        """Retries have an allowance of their own, so that those which wait for another host hold nothing up."""
        allowance, keys = self._openings.allowance, self._flow.plan.steps[index].keys
        for key in self._list_waiting(index)[min(admitted, 3 * allowance) :]:
            self.take_back(key)
        waiting = self._list_waiting(index)
        retrying = sum(self.attempts[key].is_retry for key in waiting)
        held = [key for key in avoided if key in keys and key not in self.attempts]
        retries = [key for key in held if not (avoided[key] and self._retries.is_paused)][
            : max(0, allowance - retrying)
        ]
        fresh = self._flow.record.keys_in("queued", keys, max(0, allowance - len(waiting) + retrying))
        for key in (retries + fresh)[: admitted - len(waiting)]:
            if not merges.remake_sources(self._flow, key):
                self._submit(key, avoided.get(key, frozenset()), free_bytes)

    def _submit(self, key: int, avoided: FrozenSet[str], free_bytes: int) -> None:
        known = self.starts.nodes
        nodes = {node for host in avoided for node in known.get(host) or self._engine.names.list_reported(host)}
        disk_mib = request_disk(self._flow, key).mib
        attempt = Attempt(
            self._flow, key, Terms(disk_mib, max(0, free_bytes), sorted(nodes), key in self._obstacles.indirect_tasks)
        )
        is_urgent = attempt.is_retry or attempt.unsent
        self._engine.submit(key, attempt.order, len(self._flow.plan.steps) if is_urgent else key // STEP, bool(nodes))
        self._flow.record.update(key, state="handed")
        self.attempts[key] = attempt

    def _list_avoided_hosts(self) -> Avoided:
        keys = [key for key in self._retries.load(self.attempts) if key not in self.running]
        if not keys:
            return {}
        usable = self._earlier_hosts.union(self._engine.addresses) - self.health.list_resting() - self.health.blamed
        busy = {place.host for place in self.running.values()}
        # A busy host soon has room, unless its task hangs.
        typical_sec = max((statistics.median(samples) for samples in self.durations.values() if samples), default=3600)
        idle_sec = self._replace_worker_sec
        busy_sec = 3 * max(idle_sec, typical_sec)
        avoided = {key: self._retries.hosts_to_avoid(key, usable, busy, idle_sec, busy_sec) for key in keys}
        return {key: hosts and hosts | self.health.blamed for key, hosts in avoided.items()}

    def _list_unwanted_hosts(self, avoided: Avoided) -> FrozenSet[str]:
        """The idle workers of a host that no task wants should leave, so that the framework starts others elsewhere."""
        if not avoided or any(key not in avoided for key in self._engine.waiting):
            return frozenset()
        return frozenset.intersection(*avoided.values())

    def take_back(self, key: int, reason: str = "the campaign took it back") -> None:
        """Ends an attempt without counting it."""
        if key in self._losses:
            self._conclude_loss(key, {})
            return
        attempt, place = self.attempts.pop(key), self.running.get(key)
        self._engine.cancel(key)
        if attempt.start and place:
            self.starts.end(attempt.start, "stopped", reason, time.time() - place.began, attempt.read_report())
        attempt.close(has_ended=False)
        self._flow.put_back(key)

    def take_back_waiting(self) -> None:
        for key in list(self._engine.waiting):
            self.take_back(key)
        self._engine.announce({}, 0)
        self._obstacles.lack_of_room = None

    def collect(self, excuse_failures: bool) -> None:
        turn = self._engine.wait()
        self._note_starts(turn)
        for key, outcome in turn.ended.items():
            if not outcome.is_lost:
                self._conclude(key, outcome, has_ended=True, is_excused=excuse_failures)
                self._openings.note_end()
                continue
            worker_id = "".join(self.attempts[key].read_report().list_values("worker")[:1])
            self._losses[key] = Loss(worker_id, outcome, time.time() + EXPLAINED_WITHIN_SEC)
            # The framework knows nothing of workers that others have started.
            if not worker_id:
                self._conclude_loss(key, {})

    def explain_losses(self, worker_ends: List[Json]) -> None:
        ends = {end["id"]: end for end in worker_ends}
        for key, loss in list(self._losses.items()):
            if loss.worker_id in ends:
                self._conclude_loss(key, ends[loss.worker_id])

    def _conclude_loss(self, key: int, worker_end: Json) -> None:
        self._conclude(key, self._losses.pop(key).outcome, has_ended=False, worker_end=worker_end)

    def _note_starts(self, turn: Turn) -> None:
        for key, (host, began) in turn.started.items():
            attempt = self.attempts[key]
            attempt.start = self.starts.begin(key, host, began)
            if not attempt.is_retry:
                self._retries.note_other_start()
        supplied = {key // STEP for key in self._engine.waiting if not self.attempts[key].is_retry}
        is_drained = any(key // STEP not in supplied for key in turn.started)
        self._openings.note_turn(len(turn.started), is_drained, turn.is_quiet)

    def end(self, key: int, reason: str, is_final: bool = False) -> None:
        """Ends a running attempt as failed."""
        place = self.running[key]
        self._engine.cancel(key)
        self._conclude(key, Outcome(place, time.time() - place.began, 137, reason), has_ended=False, is_final=is_final)

    def _step_back(self, attempt: Attempt) -> None:
        """For an attempt that has done nothing."""
        if attempt.start:
            self.starts.discard(attempt.start)
        attempt.close(has_ended=False)
        self._flow.put_back(attempt.key)

    def _conclude(
        self,
        key: int,
        outcome: Outcome,
        has_ended: bool,
        is_excused: bool = False,
        is_final: bool = False,
        worker_end: Optional[Json] = None,
    ) -> None:
        attempt = self.attempts.pop(key)
        report, start = attempt.read_report(), attempt.start or {}
        if not is_final and (report.has("elsewhere") or report.has("declined")):
            self._step_back(attempt)
            self._retries.note_step_back(key)
            return
        self._retries.forget(key)
        self.last_activity = time.time()
        is_outage = report.has("outage") and self._obstacles.outages.excuses(key)
        if worker_end is not None:
            ending = attempt.conclude_loss(outcome, self.starts, worker_end)
        else:
            ending = attempt.conclude(outcome, report, is_excused or is_outage, is_final)
        self.starts.end(start, ending.kind, ending.reason, outcome.sec, report)
        attempt.close(has_ended)
        self._flow.record.commit()
        for path in ending.obsolete:
            files.remove(path)
        if ending.kind == "done" or attempt.delivered_bytes:
            self.space.note_size(key, attempt.delivered_bytes)
        self._obstacles.learn(attempt, outcome.place.host, ending, report)
        self._learn_health(attempt, outcome, ending, is_final)

    def _learn_health(self, attempt: Attempt, outcome: Outcome, ending: Ending, is_final: bool) -> None:
        key = attempt.key
        if ending.kind == "done":
            if not attempt.unsent:
                self.durations[attempt.stage].append(outcome.sec)
            if self._flow.record.task(key)["unsent"] is None:
                self.health.note_success(key, outcome.place)
        elif ending.kind == "failed":
            logging.info("%s failed on %s: %s", attempt.id, outcome.place.host, ending.reason)
            if not is_final:
                place = outcome.place if outcome.has_run else Place("", 0)
                self.health.note_failure(key, place, outcome.sec, attempt.is_first)
                self._judge_hosts()

    def _judge_hosts(self) -> None:
        for key in self.health.judge(list(self.running.values())):
            self._flow.forgive(key)

    def survey(self) -> None:
        """Does what is due about once a second."""
        self.workers = self._engine.survey_workers()
        self._openings.limit(self.workers.idle)
        for key in [key for key, loss in self._losses.items() if loss.deadline < time.time()]:
            self._conclude_loss(key, {})
        for key, place in list(self.running.items()):
            self._inspect(self.attempts[key], time.time() - place.began)
        if self.running:
            self.last_activity = time.time()
        self._judge_hosts()

    def _inspect(self, attempt: Attempt, sec: float) -> None:
        key, limit_sec = attempt.key, attempt.limit_sec
        is_overdue = limit_sec is not None and sec > limit_sec
        if attempt.has_reported and not is_overdue:
            return
        report = attempt.read_report()
        attempt.has_reported = bool(report.list_values("node"))
        if report.has("declined"):
            self._engine.withdraw(key)
            self._step_back(self.attempts.pop(key))
        elif is_overdue and not report.has("waitsForRoom") and self._engine.is_executing(key):
            self.end(key, f"it exceeded its time limit of {limit_sec} s")

    def describe_obstacles(self) -> Json:
        return {**self._obstacles.describe(self._engine.waiting), "hasUnexplainedLosses": bool(self._losses)}
