"""What holds tasks up without failing them, as their attempts reveal it."""

from typing import Iterable, Optional, Set

from .attempt import Attempt, Ending
from .flow import Flow
from .outages import Outages
from .plan import STEP, Json
from .report import Report
from .space import request_disk
from .starts import LOST_WORKER, Starts

# Lost workers in a row that make a task suspect.
LOOPING_AFTER = 3


class Obstacles:
    def __init__(self, flow: Flow, starts: Starts) -> None:
        self._flow = flow
        self._starts = starts
        self.outages = Outages()
        # Tasks whose inputs Work Queue must send, and the hosts that could not reach the HTTP server.
        self.indirect_tasks: Set[int] = set()
        self._indirect_hosts: Set[str] = set()
        self._looping: Set[int] = set()
        self.lack_of_room: Optional[Json] = None

    def learn(self, attempt: Attempt, host: str, ending: Ending, report: Report) -> None:
        key = attempt.key
        if report.has("indirect"):
            self._indirect_hosts.add(host)
        if report.has("unfetched"):
            self.indirect_tasks.add(key)
        elif ending.kind == "done":
            self.indirect_tasks.discard(key)
        if ending.kind == "failed":
            self.outages.forget(key)
        elif report.has("outage"):
            self.outages.note_failure(key, host, ending.reason.partition(": ")[2])
        elif ending.kind == "done" and "_transfer.sh" in attempt.order.files and not report.has("unsent"):
            self.outages.note_success(key, host)
        if ending.kind == "lost" and len(self._starts.list_lost_in_a_row(key)) >= LOOPING_AFTER:
            self._looping.add(key)
        elif ending.kind in ("done", "failed"):
            self._looping.discard(key)

    def describe(self, waiting: Iterable[int]) -> Json:
        """Parts of `Progress` in manager.ts."""
        plan = self._flow.plan
        found: Json = {
            "lackOfRoom": self.lack_of_room,
            "outage": self.outages.cause,
            "indirectHosts": sorted(self._indirect_hosts),
        }
        for key in sorted(filter(plan.has, self._looping))[:1]:
            reasons = self._starts.list_lost_in_a_row(key)
            reason = next((one for one in reasons if one != LOST_WORKER), "")
            found["looping"] = {"task": plan.task_id(key), "count": len(reasons), "reason": reason}
        worker_mib = plan.settings.get("workerDiskMiB", 0)
        for key in waiting:
            needed_mib = request_disk(self._flow, key).least_mib if key >= STEP else 0
            if 0 < worker_mib < needed_mib:
                found["oversized"] = {"task": plan.task_id(key), "neededMiB": needed_mib, "workerMiB": worker_mib}
        return found
