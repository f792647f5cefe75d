"""Work Queue's library with its workers, on the tests' clock. `campaigns/faults.test.ts` runs the real ones.

As in work_queue.c, a turn ends with the first task that has ended, and starts no task before it has returned those.
"""

import random
import shlex
import sys
import types
from pathlib import Path
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Set

from fake_clock import Clock

READY, RUNNING, RETRIEVED = 1, 2, 4
SUCCESS, TASK_TIMEOUT, MAX_RETRIES = 0, 32, 56


class Work(NamedTuple):
    """What a task does once it has accepted its worker."""

    sec: float = 10
    status: int = 0
    notes: str = ""
    log: str = ""
    size: int = 1
    # Files that it sends over HTTP as soon as it starts.
    early_file: str = ""


class Task:
    def __init__(self, _: str) -> None:
        self._task = self
        self.given: Dict[str, Any] = {}
        self.texts: Dict[str, str] = {}
        self.outputs: Dict[str, Path] = {}
        self.id = self.try_count = self.time_when_commit_end = self.result = self.return_status = 0
        self.cmd_execution_time = self.end = 0.0
        self.hostname = self.host = ""
        self.state = READY
        self.work = Work()

    def specify_output_file(self, path: str, name: str, **_: Any) -> None:
        self.outputs[name] = Path(path)

    def __getattr__(self, name: str) -> Any:
        if not name.startswith("specify_"):
            raise AttributeError(name)
        return lambda value, *_, **__: self.given.update({name[len("specify_") :]: value})

    @property
    def name(self) -> str:
        return self.texts["_steps.sh"].split()[0].partition("=")[2]

    def find_step(self, function: str) -> List[str]:
        lines = map(shlex.split, self.texts["_steps.sh"].splitlines())
        words: List[str] = next((line for line in lines if function in line), [])
        return words[words.index(function) + 1 :] if words else []


class Worker:
    def __init__(self, host: str, disk_mib: int, worker_id: str) -> None:
        self.host, self.disk_mib, self.id = host, disk_mib, worker_id
        self.tasks: List[Task] = []
        self.is_leaving = False


class Pool:
    """The library's queue too. It outlives a manager, as the machines do."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self.random = random.Random(1)
        self.workers: List[Worker] = []
        self.behave: Callable[[str, str], Work] = lambda task, host: Work()
        # The task and the host of each command that has begun.
        self.begun: List[Any] = []
        self.upload_urls: List[str] = []
        self._task_table: Dict[int, Task] = {}
        self.blocked: Set[str] = set()
        self.left = self.submitted = self.added = 0
        self._least: Dict[str, Dict[str, int]] = {}

    def add(self, host: str, count: int = 1, disk_mib: int = 1000, is_of_framework: bool = False) -> None:
        for _ in range(count):
            self.added += 1
            self.workers.append(Worker(host, disk_mib, f"worker-{self.added}" if is_of_framework else ""))

    def lose(self, worker: Worker) -> None:
        self.workers.remove(worker)
        for task in worker.tasks:
            task.state, task.hostname = READY, ""

    def list_tasks(self, state: int) -> List[Task]:
        return [task for task in self._task_table.values() if task.state == state]

    def __getattr__(self, name: str) -> Any:
        if not name.startswith("specify_"):
            raise AttributeError(name)
        return lambda *_: True

    def __del__(self) -> None:
        self.blocked.clear()
        for worker in self.workers:
            worker.tasks = []

    def specify_category_min_resources(self, category: str, least: Dict[str, int]) -> None:
        self._least[category] = least

    def specify_num_tasks_left(self, count: int) -> None:
        self.left = count

    def block_host(self, host: str) -> None:
        self.blocked.add(host)

    def unblock_host(self, host: str) -> None:
        self.blocked.remove(host)

    @property
    def stats(self) -> Any:
        return types.SimpleNamespace(
            workers_connected=len(self.workers),
            workers_idle=sum(not worker.tasks for worker in self.workers),
        )

    def submit(self, task: Task) -> None:
        self.submitted += 1
        task.id = self.submitted
        self._task_table[task.id] = task

    def task_state(self, number: int) -> int:
        return self._task_table[number].state

    def cancel_by_taskid(self, number: int) -> None:
        task = self._task_table.pop(number)
        assert task.state == RUNNING, "CCTools 7.16 crashes on a cancelled task that was waiting"
        self._release(task)

    def _release(self, task: Task) -> None:
        for worker in self.workers:
            worker.tasks = [other for other in worker.tasks if other is not task]

    def _start(self, task: Task, worker: Worker) -> None:
        task.state, task.hostname, task.host = RUNNING, worker.host, "192.0.2.1:1"
        task.try_count += 1
        task.time_when_commit_end = int(self._clock.now * 1e6)
        worker.tasks.append(task)
        if worker.is_leaving:
            task.work, report = Work(sec=float("inf")), "declined\n"
        elif worker.host in task.find_step("_accept_worker")[2:]:
            task.work, report = Work(sec=0.01, size=0), f"node {worker.host}\nelsewhere\n"
        else:
            task.work = self.behave(task.name, worker.host)
            report = f"worker {worker.id}\nnode {worker.host}\n{task.work.notes}\n"
            self.begun.append((task.name, worker.host))
        task.end = self._clock.now + task.work.sec
        task.outputs["_report"].write_text(report)
        if task.work.early_file:
            (task.outputs["_out"].parent / "put" / task.work.early_file).touch()

    def _finish(self, task: Task) -> None:
        self._release(task)
        work, out = task.work, task.outputs["_out"]
        task.state, task.return_status, task.cmd_execution_time = RETRIEVED, work.status, work.sec * 1e6
        out.mkdir(parents=True)
        task.outputs["_log"].write_text(work.log)
        upload = task.find_step("_upload")
        if work.status != 0 or work.size == 0:
            return
        if upload and "unsent" not in work.notes:
            self.upload_urls.append(f"{upload[1]}/{task.name}.out")
            (out / f"{task.name}.out_uploaded").write_text(f"{task.name} {work.size} {self.upload_urls[-1]}")
            return
        with (out / f"{task.name}.out").open("w") as file:
            file.write(task.name)
            file.truncate(max(work.size, len(task.name)))

    def _dispatch(self) -> None:
        for task in sorted(self.list_tasks(READY), key=lambda one: -one.given["priority"]):
            if "end_time" in task.given or task.try_count > task.given["max_retries"]:
                task.state, task.result = RETRIEVED, TASK_TIMEOUT if "end_time" in task.given else MAX_RETRIES
                continue
            free = [one for one in self.workers if not one.tasks and one.host not in self.blocked]
            fitting = [one for one in free if one.disk_mib >= self._least[task.given["category"]]["disk"]]
            if fitting:
                self._start(task, self.random.choice(fitting) if "algorithm" in task.given else fitting[0])

    def wait(self, timeout_sec: float) -> Optional[Task]:
        deadline = self._clock.now + timeout_sec
        while self._task_table:
            for task in self.list_tasks(RUNNING):
                if task.end <= self._clock.now:
                    self._finish(task)
            if not self.list_tasks(RETRIEVED):
                self._dispatch()
            for task in self.list_tasks(RETRIEVED):
                return self._task_table.pop(task.id)
            if self._clock.now >= deadline:
                break
            until = min([deadline, *(task.end for task in self.list_tasks(RUNNING))])
            self._clock.sleep(until - self._clock.now + 1e-6)
        return None


library: Any = types.ModuleType("work_queue")
library.__dict__.update(
    Task=Task,
    work_queue_task_specify_buffer=lambda task, text, _, name, __: task.texts.update({name: text}),
    WORK_QUEUE_WATCH=16,
    WORK_QUEUE_SCHEDULE_RAND=4,
    WORK_QUEUE_TASK_RUNNING=RUNNING,
    WORK_QUEUE_RESULT_SUCCESS=SUCCESS,
    WORK_QUEUE_RESULT_INPUT_MISSING=1,
    WORK_QUEUE_RESULT_OUTPUT_MISSING=2,
    WORK_QUEUE_RESULT_SIGNAL=8,
    WORK_QUEUE_RESULT_RESOURCE_EXHAUSTION=16,
    WORK_QUEUE_RESULT_TASK_TIMEOUT=TASK_TIMEOUT,
    WORK_QUEUE_RESULT_MAX_RETRIES=MAX_RETRIES,
)
package: Any = types.ModuleType("ndcctools")
package.work_queue = library
sys.modules["ndcctools"] = package
