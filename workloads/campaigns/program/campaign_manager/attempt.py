"""One attempt of a task, from its order to its record."""

import json
import os
import re
import shutil
import time
from typing import List, Optional, Tuple

from . import audit, files, logs, orders
from .engine import DECLINED, LOST_WORKERS, Outcome
from .files import Result
from .flow import Flow
from .plan import Json

OUT_OF_MEMORY = "out of memory"
MAX_CAUSE_CHARS = 300
NOTICE_SEARCH_BYTES = 2**20
# Bash quotes a command that has crashed, with what pipes.ts has added.
GUARDED_COMMAND = re.compile(r"\( _pipe_enter && :; (.*) \)")


class Attempt:
    def __init__(self, flow: Flow, key: int) -> None:
        self._flow = flow
        self.key = key
        task = flow.record.task(key)
        self.id: str = task["id"]
        self.is_first = task["failures"] == 0
        # The plan may change while the attempt runs.
        self._basis: str = task["basis"]
        self._names = flow.plan.result_names(key)
        self._is_uploaded = flow.plan.upload_url(key) is not None
        self._limit_sec: Optional[int] = flow.plan.stage(key).get("timeLimitSec")
        self.unsent = [Result(*result) for result in json.loads(task["unsent"] or "[]")]
        self.order = orders.order_upload(flow.plan, key, self.unsent) if self.unsent else orders.order_task(flow, key)

    @property
    def limit_sec(self) -> Optional[int]:
        """A raised limit helps running tasks, and a lowered one does not end them."""
        current: Optional[int] = self._flow.plan.stage(self.key).get("timeLimitSec")
        return None if current is None or self._limit_sec is None else max(current, self._limit_sec)

    def clean_up(self) -> None:
        files.remove(self.order.log)
        if os.path.islink(self.order.out_folder) or not os.path.isdir(self.order.out_folder):
            files.remove(self.order.out_folder)
        else:
            shutil.rmtree(self.order.out_folder, ignore_errors=True)

    def conclude(self, outcome: Outcome, is_excused: bool = False, is_final: bool = False) -> str:
        """Records the outcome. Returns "done", "failed", or "excused" for a failure that is not the task's."""
        task = self._flow.record.task(self.key)
        host, began = outcome.place
        facts = {"host": host, "began": began, "ended": began + outcome.sec, "status": outcome.status}
        logs.keep(self.id, facts, outcome.error, task["failures"], is_continuation=bool(self.unsent))
        values: Json = {"ended": time.time()}
        if not self.unsent:
            values.update(host=host, began=task["began"] or began, sec=outcome.sec, differs=self._has_mark("_differs"))
        if outcome.status == 0 and not outcome.error:
            if self._keep_results(values):
                return "done"
            outcome = outcome._replace(error="its results were incomplete when they arrived")
        if not is_final and (is_excused or self._has_given_way(outcome) or self._has_bad_inputs(outcome)):
            self._flow.put_back(self.key)
            return "excused"
        values["cause"], values["cause_group"] = self._explain(outcome)
        values["failed_on"] = f"{task['failed_on']} {host if outcome.has_run else ''}".strip()
        self._flow.fail(self.key, is_final, remains=json.dumps(self._keep_remains()), **values)
        return "failed"

    def _has_given_way(self, outcome: Outcome) -> bool:
        """The youngest job is evicted first, so it can be the same one many times."""
        if outcome.error != LOST_WORKERS:
            return False
        log = logs.read_end(self.order.log, NOTICE_SEARCH_BYTES)
        return DECLINED in log or self._flow.plan.settings["leavingNotice"] in log

    def _has_mark(self, name: str) -> bool:
        return files.is_plain_file(f"{self.order.out_folder}/{name}")

    def _keep_results(self, values: Json) -> bool:
        flow, folder = self._flow, self.order.out_folder
        if self._has_mark("_undeclared") and "undeclared" not in flow.record.facts:
            flow.record.set_fact("undeclared", logs.read_end(f"{folder}/_undeclared", 1000).split()[-3:])
        if self._has_mark("_unsent"):
            results = files.store(folder, files.UNSENT, self._names)
            if results:
                flow.record.settle(self.key, [], unsent=json.dumps(results), **values)
                flow.put_back(self.key)
            return bool(results)
        results = files.store(folder, "results", self._names, self._is_uploaded)
        if results:
            flow.finish(self.key, results, **values)
            flow.record.commit()
            for name in self._names:
                files.remove(f"{files.UNSENT}/{name}")
        return bool(results)

    def _keep_remains(self) -> List[str]:
        for name in self._names:
            files.store(self.order.out_folder, files.FAILED, [name])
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

    def _explain(self, outcome: Outcome) -> Tuple[str, str]:
        """Returns the cause, and the same without what differs between tasks."""
        lines = [line for line in logs.last_lines(self.id) if line != self._flow.plan.settings["leavingNotice"]]
        if any(line.startswith(self._flow.plan.settings["outOfMemoryMark"]) for line in lines):
            return OUT_OF_MEMORY, OUT_OF_MEMORY
        if outcome.error:
            return outcome.error, outcome.error
        status = f"exit status {outcome.status}"
        plain = "".join(filter(str.isprintable, re.sub(r"\x1b\[[\d;]*m", "", "".join(lines[-1:])).replace("\t", " ")))
        line = GUARDED_COMMAND.sub(r"\1", plain).strip()[:MAX_CAUSE_CHARS]
        return f"{status}: {line}" if line else status, status + re.sub(r"0x[0-9a-f]+|\d+", "#", f" {line}")
