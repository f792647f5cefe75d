"""The life of a run: checking its results, waiting, dispatching, and its end; and what its owner can do to it."""

import logging
import os
import time
from typing import Iterator, List, Optional, Tuple

from . import audit, inbox, legacy, logs, merges, orders
from .dispatcher import PROBE_KEY, Dispatcher
from .engine import Engine
from .flow import PENDING, Flow
from .plan import Json, Plan
from .progress import Progress
from .record import Record
from .report import Report
from .summary import write_summary
from .verification import Verification

AUDIT_SLICE_SEC = 0.2
CANCELLED = "its owner cancelled it"

# An HTTP status and a sentence.
Answer = Tuple[int, str]


class Run:
    def __init__(self, settings: Json) -> None:
        uploading = inbox.close_all()
        for folder in ("results", "logs"):
            os.makedirs(folder, exist_ok=True)
        self._record = Record()
        self._record.sql("UPDATE tasks SET state = 'retry' WHERE state = 'handed' AND cause IS NOT NULL")
        self._record.sql("UPDATE tasks SET state = 'queued' WHERE state = 'handed'")
        self._flow = Flow(self._record, Plan(settings))
        self._flow.add_planned_tasks()
        self._flow.note_contested([task["key"] for task in map(self._record.find, uploading) if task])
        self._record.commit()
        inbox.remove_all()
        legacy.convert(self._flow)
        self._engine = Engine(settings)
        self._dispatcher = Dispatcher(self._flow, self._engine)
        self._progress = Progress(self._flow, self._dispatcher)
        self._audit: Optional[Iterator[None]] = audit.check_results(self._flow)
        # Whether no task has run since the latest audit began.
        self._is_audit_current = True
        # Set by the server, which checks requirements and credentials.
        self.is_held = True
        self.excuse_failures = False
        # A probe is the task that does the work of the phase `probing` or `verifying`.
        self._probe_inbox: Optional[inbox.Inbox] = None
        self._probe_phase = ""
        self._verification: Optional[Verification] = None
        self._has_probed = False
        self._refusal: Optional[str] = None
        self._is_hopeless = False
        self._last_worker_time = 0.0
        self._follow_plan()

    def reconfigure(self, settings: Json) -> None:
        """Applies other limits or another number of jobs. Running tasks go on, unless the plan no longer has them."""
        plan = Plan(settings)
        self._stop_probe()
        self._dispatcher.take_back_waiting()
        for key in [key for key in self._dispatcher.attempts if not plan.has(key)]:
            self._dispatcher.take_back(key, "the campaign no longer has this task")
        self._flow.plan = plan
        self._flow.add_planned_tasks()
        self._follow_plan()

    def _follow_plan(self) -> None:
        flow, facts = self._flow, self._record.facts
        shape = [flow.plan.tolerated_failures, *(len(step.keys) for step in flow.plan.steps)]
        if shape != facts.get("shape"):
            flow.reopen()
            self._record.set_fact("shape", shape)
        merges.follow_plan(flow)
        self._start_afresh()
        # Failures that are tolerated stay as they are once the production has passed.
        if not (facts.get("summary") or {}).get("passed") and facts.get("stop") is None:
            flow.retry_failed()
        flow.reconsider_all()
        self._record.commit()

    def _start_afresh(self) -> None:
        self._refusal = None
        if self._is_hopeless:
            self._is_hopeless = False
            self._dispatcher.trust_all_hosts()
        summary = self._record.facts.get("summary")
        if summary and (
            summary["strays"]
            or self._record.count(*PENDING)
            or ("repeatsEvents" in summary) != self._flow.repeats_events()
        ):
            self._flow.reopen()

    @property
    def phase(self) -> str:
        """`Phase` in manager.ts."""
        facts = self._record.facts
        if self._record.count(*PENDING) == 0:
            if self._verification and self._verification.questions:
                return "refused" if self._refusal else "held" if self.is_held else "verifying"
            return "ended" if facts.get("summary") and self._audit is None else "auditing"
        if facts.get("stop"):
            return str(facts["stop"])
        if self._is_hopeless:
            return "hopeless"
        if self._refusal:
            return "refused"
        if self.is_held:
            return "held"
        needs_probe = "onWorkers" in self._flow.plan.settings and not self._has_probed
        return "probing" if needs_probe and not self._dispatcher.attempts else "running"

    def work(self) -> bool:
        """Works for up to about a second. Returns False if there is nothing to do."""
        phase, dispatcher = self.phase, self._dispatcher
        if phase != self._probe_phase:
            self._stop_probe()
        if phase in ("probing", "verifying"):
            self._probe(phase)
            return True
        if phase == "running":
            self._has_probed = True
            dispatcher.supply()
        else:
            dispatcher.take_back_waiting()
            dispatcher.last_activity = time.time()
        has_tasks = bool(self._engine.waiting or self._engine.running)
        if has_tasks or (phase == "running" and self._engine.is_open):
            self._is_audit_current = False
            dispatcher.collect(self.excuse_failures)
            self._pause_if_hopeless()
            # Without tasks, the library returns at once.
            return has_tasks
        if phase == "auditing":
            self._approach_end()
            return True
        if phase != "running":
            self._engine.close()
        return self._continue_audit()

    def _pause_if_hopeless(self) -> None:
        dispatcher = self._dispatcher
        if self._is_hopeless or not dispatcher.health.is_hopeless(list(dispatcher.running.values())):
            return
        # With no untried task left to save, the campaign may as well end.
        if self._record.count("queued") or any(dispatcher.attempts[key].is_first for key in self._engine.waiting):
            logging.info("paused: %d tasks in a row have failed", dispatcher.health.failed_in_a_row)
            self._is_hopeless = True

    def _probe(self, phase: str) -> None:
        settings, verification = self._flow.plan.settings, self._verification if phase == "verifying" else None
        if self._probe_inbox is None:
            if verification:
                order = orders.order_verification(settings, [question.step for question in verification.questions])
            else:
                order = orders.order_probe(settings)
            self._engine.submit(PROBE_KEY, order, 0)
            self._probe_inbox, self._probe_phase = order.inbox, phase
        outcome = self._engine.wait().ended.get(PROBE_KEY)
        if not self._engine.waiting:
            self._dispatcher.last_activity = time.time()
        if outcome is None:
            return
        has_passed = outcome.status == 0 and not outcome.error
        output = logs.read_end(self._probe_inbox.log, 4096).strip()
        if verification:
            verification.take_answers(Report(self._probe_inbox.report).list_values("answer"))
            if not has_passed and not outcome.is_lost:
                cause = outcome.error or f"exit status {outcome.status}: " + output.rpartition("\n")[2]
                self._refusal = f"the verification of remote files is stopped until you retry or cancel; {cause}"
        else:
            self._has_probed = has_passed
            if outcome.status == os.EX_TEMPFAIL:
                self._refusal = output
        self._probe_inbox.close()
        self._probe_inbox = None

    def _stop_probe(self) -> None:
        if self._probe_inbox is not None:
            self._engine.cancel(PROBE_KEY)
            self._probe_inbox.close()
            self._probe_inbox = None

    def _continue_audit(self) -> bool:
        deadline = time.monotonic() + AUDIT_SLICE_SEC
        for _ in self._audit or ():
            if time.monotonic() > deadline:
                return True
        self._audit = None
        return False

    def _approach_end(self) -> None:
        if self._audit is not None:
            self._continue_audit()
        elif not self._is_audit_current:
            self._audit = audit.check_results(self._flow)
            self._is_audit_current = True
        else:
            self._engine.close()
            self._record.set_fact("stop", None)
            write_summary(self._flow)

    def tick(self) -> None:
        """Does what is due about once a second."""
        self._dispatcher.survey()
        self._continue_audit()
        if self._dispatcher.workers.connected > 0:
            self._last_worker_time = time.time()
        self._record.commit()

    def report(self, is_fresh: bool) -> Json:
        phase, last_activity = self.phase, self._dispatcher.last_activity
        report = {
            "phase": phase,
            "refusal": self._refusal,
            "idleSec": time.time() - last_activity,
            "workersIdleSec": max(0, self._last_worker_time - last_activity),
            "summary": self._record.facts["summary"] if phase == "ended" else None,
            **self._progress.describe(is_fresh),
        }
        return {name: value for name, value in report.items() if value is not None}

    def explain_losses(self, worker_ends: List[Json]) -> None:
        self._dispatcher.explain_losses(worker_ends)

    def act(self, action: str, task_id: Optional[str], meant_for: Optional[str] = None) -> Answer:
        """`ACTIONS` in clients/batch/types.ts. With `meant_for`, one of `TASK_STATES`, the task must be in it."""
        if task_id is not None:
            return self._act_on_task(action, task_id, meant_for)
        if action == "verify":
            self._audit = audit.check_results(self._flow, is_requested=True)
            self._stop_probe()
            self._verification, self._refusal = Verification(self._flow), None
            remote = " Remote files are checked after all other tasks have ended." * self._flow.plan.uses_storage
            return 200, f"All results are being checked. Missing and damaged ones will be made again.{remote}"
        if action == "cancel" and self._verification and self._verification.questions:
            self._verification = self._refusal = None
            if self._record.count(*PENDING) == 0:
                return 200, "The verification is cancelled."
        if action == "retry":
            count = self._retry()
            return 200, f"Failed tasks queued again: {count}." if count else "There are no failed tasks to retry."
        if self._record.count(*PENDING) == 0:
            return 409, "The campaign has ended."
        if action == "resume":
            self._record.set_fact("stop", None)
            if self._is_hopeless:
                self._retry()
            return 200, "The campaign continues."
        if action == "pause":
            self._record.set_fact("stop", "paused")
            return 200, "The campaign is paused. Its running tasks will finish."
        self._record.set_fact("stop", "cancelled")
        for key in list(self._dispatcher.attempts):
            self._dispatcher.take_back(key, "its owner cancelled the campaign")
        return 200, "The campaign is cancelled. It keeps its results, and can be resumed."

    def _retry(self) -> int:
        self._dispatcher.trust_all_hosts()
        self._start_afresh()
        count = self._flow.retry_failed()
        self._flow.reconsider_all()
        return count

    def _act_on_task(self, action: str, task_id: str, meant_for: Optional[str]) -> Answer:
        task = self._record.find(task_id)
        if task is None or not self._flow.plan.has(task["key"]):
            return 404, "The campaign has no such task."
        key, dispatcher = task["key"], self._dispatcher
        is_running = key in dispatcher.running
        state = "running" if is_running else task["state"] if task["state"] in ("failed", "done") else "waiting"
        if meant_for not in (None, state):
            now = {"done": "has finished", "failed": "has failed"}.get(state, f"is {state}")
            return 409, f"{task_id} {now}. The request was for a {meant_for} task, so nothing was changed."
        if action == "retry":
            if state == "waiting":
                return 409, f"{task_id} has not started."
            if is_running:
                dispatcher.end(key, "its owner restarted it", is_final=True)
            self._flow.reset(key, "retry", cause=self._record.task(key)["cause"])
            self._flow.reconsider_all()
            return 200, f"{task_id} is queued again."
        if task["state"] not in PENDING:
            return 409, f"{task_id} is neither running nor queued."
        if is_running:
            dispatcher.end(key, CANCELLED, is_final=True)
        else:
            if key in dispatcher.attempts:
                dispatcher.take_back(key)
            self._flow.fail(key, is_final=True, cause=CANCELLED, cause_group=CANCELLED)
        return 200, f"{task_id} is cancelled, and counts as failed."

    def close(self) -> None:
        self._record.commit()
        self._engine.close()
