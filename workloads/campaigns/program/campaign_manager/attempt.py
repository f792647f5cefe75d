"""One attempt of a task, from its order to its record."""

import json
import os
import re
import time
from typing import List, NamedTuple, Optional, Tuple

from . import audit, files, logs, merges, orders
from .engine import OUT_OF_DISK, Outcome
from .files import Result
from .flow import Flow
from .plan import Json
from .query import describe_task
from .report import Report
from .starts import LOST_WORKER, Starts, count_starts, list_history

# By the cause of a worker's end. Its only job has exceeded the limit.
EXCESSES = {"memory": "out of memory", "disk": OUT_OF_DISK}
# A task that ends its worker would otherwise go from one to the next for ever.
MAX_LOST_WORKERS = 25
LOST_WORKERS = f"it lost its worker {MAX_LOST_WORKERS} times"
MAX_CAUSE_CHARS = 300
# Of a running task, in the report of each second.
EARLIER_STARTS = 3
# Bash quotes a command that has crashed, with what pipes.ts has added.
GUARDED_COMMAND = re.compile(r"\( _pipe_enter && :; (.*) \)")


class Ending(NamedTuple):
    # As in the table `starts`.
    kind: str
    reason: str
    # Files to delete once the record is on the disk.
    obsolete: Tuple[str, ...] = ()


class Attempt:
    def __init__(self, flow: Flow, key: int, terms: orders.Terms) -> None:
        self._flow = flow
        self.key = key
        task = flow.record.task(key)
        self.id: str = task["id"]
        self.is_first = task["failures"] == 0
        self.is_retry = task["state"] == "retry"
        # The plan may change while the attempt runs.
        self._basis: str = task["basis"]
        self._names = flow.plan.result_names(key)
        self.stage: str = flow.plan.stage(key)["name"]
        self._is_uploaded = flow.plan.upload_url(key) is not None
        self._limit_sec: Optional[int] = flow.plan.stage(key).get("timeLimitSec")
        self.unsent = [Result(*result) for result in json.loads(task["unsent"] or "[]")]
        if self.unsent:
            self.order = orders.order_upload(flow, key, self.unsent, terms)
        else:
            self.order = orders.order_task(flow, key, terms)
        # Its row in the table `starts`, once a worker has it.
        self.start: Optional[Json] = None
        # It has said on which host it runs, so it has not declined.
        self.has_reported = False
        # Of the results that it has put on this host.
        self.delivered_bytes = 0
        starts = count_starts(flow.record, key) + 1
        self.description = {**describe_task(flow.record, task), "state": "running", "starts": starts}
        if starts > 1:
            self.description["history"] = list_history(flow.record, key, EARLIER_STARTS)

    @property
    def limit_sec(self) -> Optional[int]:
        """A raised limit helps running tasks, and a lowered one does not end them."""
        current: Optional[int] = self._flow.plan.stage(self.key).get("timeLimitSec")
        return None if current is None or self._limit_sec is None else max(current, self._limit_sec)

    def read_report(self) -> Report:
        return Report(self.order.inbox.report)

    def close(self, has_ended: bool) -> None:
        """`has_ended`: its worker has reported its end. Otherwise it may still run."""
        if self.order.inbox.close() and not has_ended:
            self._flow.note_contested([self.key])

    def conclude_loss(self, outcome: Outcome, starts: Starts, worker_end: Json) -> Ending:
        """`worker_end`: `EndedWorker` in clients/endedWorkers.ts, or empty if the framework has not said why."""
        cause = worker_end.get("cause")
        if cause in EXCESSES:
            return self.conclude(outcome._replace(error=EXCESSES[cause], has_run=True), self.read_report())
        reason = f"its worker ended: {worker_end['reason']}" if worker_end else LOST_WORKER
        earlier = starts.list_lost_in_a_row(self.key)
        # The youngest job is evicted first, so it can be the same one many times.
        if cause == "eviction" or len(earlier) + 1 < MAX_LOST_WORKERS:
            self._flow.put_back(self.key)
            return Ending("evicted" if cause == "eviction" else "lost", reason)
        known = [f"; {one}" for one in [reason, *earlier] if one != LOST_WORKER]
        return self.conclude(outcome._replace(error=LOST_WORKERS + "".join(known[:1])), self.read_report())

    def conclude(self, outcome: Outcome, report: Report, is_excused: bool = False, is_final: bool = False) -> Ending:
        """Records the outcome, but does not commit it."""
        task = self._flow.record.task(self.key)
        host, began = outcome.place
        facts = {"host": host, "began": began, "ended": began + outcome.sec, "status": outcome.status}
        logs.keep(self.id, self.order.inbox.log, facts, outcome.error, task["failures"], bool(self.unsent))
        values: Json = {"ended": time.time()}
        if not self.unsent:
            values.update(host=host, began=task["began"] or began, sec=outcome.sec, differs=report.has("differs"))
        if outcome.status == 0 and not outcome.error:
            ending = self._keep_results(report, values)
            if ending:
                return ending
            outcome = outcome._replace(error="its results were incomplete when they arrived")
        cause, group = self._explain(outcome)
        if not is_final and (is_excused or report.has("unfetched") or self._has_bad_inputs(outcome)):
            self._flow.put_back(self.key)
            return Ending("excused", cause)
        values["failed_on"] = f"{task['failed_on']} {host if outcome.has_run else ''}".strip()
        remains = json.dumps(self._keep_remains())
        self._flow.fail(self.key, is_final, remains=remains, cause=cause, cause_group=group, **values)
        return Ending("failed", cause)

    def _store(self, target: str, is_uploaded: bool = False) -> Optional[List[Result]]:
        inbox = self.order.inbox
        results = files.store(inbox.out, target, self._names, inbox.gather(self._names), is_uploaded)
        self.delivered_bytes = sum(result.size for result in results or [] if not result.url)
        return results

    def _keep_results(self, report: Report, values: Json) -> Optional[Ending]:
        flow = self._flow
        if report.list_values("undeclared") and "undeclared" not in flow.record.facts:
            flow.record.set_fact("undeclared", report.list_values("undeclared")[-3:])
        flow.downloads.note(dict(zip(flow.plan.list_downloads(self.key), report.list_values("downloaded"))))
        dropped_bytes = report.find_largest("droppedBytes")
        if dropped_bytes:
            self.delivered_bytes = dropped_bytes
            flow.put_back(self.key)
            return Ending("excused", "the campaign's disk had no room for its results")
        if report.has("unsent"):
            results = self._store(files.UNSENT)
            if not results:
                return None
            flow.record.settle(self.key, [], unsent=json.dumps(results), **values)
            flow.put_back(self.key)
            return Ending(
                "done", f"done, but not uploaded: {self._read_last_line() or 'it could not reach the campaign'}"
            )
        results = self._store("results", self._is_uploaded)
        if not results:
            return None
        flow.finish(self.key, results, **values)
        spent = merges.spend_around(flow, self.key)
        return Ending("done", "done", (*(f"{files.UNSENT}/{name}" for name in self._names), *spent))

    def _keep_remains(self) -> List[str]:
        digests = self.order.inbox.gather(self._names)
        for name in self._names:
            files.store(self.order.inbox.out, files.FAILED, [name], digests)
        return [name for name in self._names if os.path.exists(f"{files.FAILED}/{name}")]

    def _has_bad_inputs(self, outcome: Outcome) -> bool:
        # Reading them takes time, and task.sh has compared their digests already.
        if not outcome.has_run or outcome.status == os.EX_IOERR:
            for result in self.unsent:
                found = files.read_result(files.UNSENT, result.name)
                if found is None or found.sha256 != result.sha256:
                    self._flow.record.update(self.key, unsent=None)
                    return True
            audit.check_inputs(self._flow, self.key)
        return self._flow.find_basis(self.key) != self._basis

    def _read_last_line(self) -> str:
        line = re.sub(r"\x1b\[[\d;]*m", "", "".join(logs.last_lines(self.id)[-1:])).replace("\t", " ")
        return GUARDED_COMMAND.sub(r"\1", "".join(filter(str.isprintable, line))).strip()[:MAX_CAUSE_CHARS]

    def _explain(self, outcome: Outcome) -> Tuple[str, str]:
        """Returns the cause, and the same without what differs between tasks."""
        if outcome.error:
            return outcome.error, outcome.error
        status, line = f"exit status {outcome.status}", self._read_last_line()
        return f"{status}: {line}" if line else status, status + re.sub(r"0x[0-9a-f]+|\d+", "#", f" {line}")
