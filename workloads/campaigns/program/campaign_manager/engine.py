"""Work Queue's library, in the versions from Debian 12's to CCTools 7."""

import os
import sys
import time
import types
from typing import Any, Dict, Iterable, List, NamedTuple, Optional, Set, Tuple

from .host_names import HostNames
from .plan import STEP, Json

try:
    from ndcctools import work_queue as library
except ImportError:
    # Debian 12's library imports distutils.spawn, which its package does not depend on. Only its Factory uses that.
    for unused in ("distutils", "distutils.spawn"):
        sys.modules.setdefault(unused, types.ModuleType(unused))
    import work_queue as library

# A task that ends its worker would otherwise go from one to the next for ever.
MAX_LOST_WORKERS = 25
# The tasks of an unresponsive worker are reassigned after twice this time.
KEEPALIVE_SEC = 30
WITHDRAWN = "withdrawn"
# Written by task.sh.
DECLINED = "was declined by a worker that is leaving"
# The times of files lag behind the clock by less than this.
CLOCK_TICK_SEC = 0.02
LOST_WORKERS = f"it lost its worker {MAX_LOST_WORKERS} times"

ERRORS = {
    library.WORK_QUEUE_RESULT_INPUT_MISSING: "an input is missing or unreadable on the campaign's host",
    library.WORK_QUEUE_RESULT_OUTPUT_MISSING: "its files could not be fetched from the worker",
    library.WORK_QUEUE_RESULT_RESOURCE_EXHAUSTION: "it used more than its resources; raise resources.diskMiB",
    library.WORK_QUEUE_RESULT_MAX_RETRIES: LOST_WORKERS,
}


class Order(NamedTuple):
    """What Work Queue needs for one attempt. Files and texts are listed by their names in the sandbox."""

    category: str
    resources: Json
    texts: Dict[str, str]
    # All tasks of a worker get writable links to one copy of these, so a task's steps must copy or remove them.
    cached_files: Dict[str, str]
    files: Dict[str, str]
    log: str
    out_folder: str


class Place(NamedTuple):
    host: str
    began: float


class Outcome(NamedTuple):
    place: Place
    sec: float
    status: int
    # Why the attempt has failed, if its exit status does not say it.
    error: str = ""
    has_run: bool = True


class Engine:
    """Listens only while it is needed: workers exit when their manager closes."""

    def __init__(self, settings: Json) -> None:
        self._settings = settings
        self._queue: Any = None
        self._tasks: Dict[int, Any] = {}
        self._blocked: Set[str] = set()
        self._names = HostNames(settings.get("hostNamesFile"))
        # Of all hosts that have run a task.
        self.addresses: Dict[str, str] = {}

    def _open(self) -> None:
        settings = self._settings
        try:
            queue = library.WorkQueue(settings["port"])
        except Exception:
            sys.exit(f"cannot listen on port {settings['port']}; stop the program that uses it, or change `port`")
        # Before the name: a manager with a name reports to a public catalog by default.
        queue.specify_catalog_server(",".join(settings["catalogs"]), 0)
        queue.specify_name(settings["project"])
        if "passwordFile" in settings and not queue.specify_password_file(settings["passwordFile"]):
            sys.exit(f"cannot read {settings['passwordFile']}")
        queue.specify_keepalive_interval(KEEPALIVE_SEC)
        queue.specify_keepalive_timeout(KEEPALIVE_SEC)
        self._queue = queue
        self._blocked = set()

    def close(self) -> None:
        """Workers end their tasks when they lose their manager."""
        if self._queue is not None:
            # The library has no other public way, and reads the tasks once more.
            self._queue.__del__()
            self._queue._task_table.clear()
        self._queue = None
        self._tasks.clear()

    def submit(self, key: int, order: Order, priority: int) -> None:
        # Of tasks with the same priority, Debian 12's library would start the newest first.
        self._submit(key, order, priority + 1 - key % STEP / STEP)

    def submit_next(self, key: int, order: Order) -> None:
        """Gives a task the place that has just become free. Other tasks must be waiting.

        CCTools 7.16 has already chosen the head of the queue for that place, and overlooks a task in front of it. So
        the new task goes right behind the head, which is withdrawn and submitted again.
        """
        head_key = max(self.list_waiting(), key=lambda waiting: self._tasks[waiting].priority)
        head = self._tasks[head_key]
        self.cancel(head_key)
        self._submit(key, order, head.priority - 1e-11)
        self._submit(head_key, head.order, head.priority - 2e-11)

    def _submit(self, key: int, order: Order, priority: float) -> None:
        if self._queue is None:
            self._open()
        task = library.Task("exec sh _task.sh")
        task.order = order
        task.specify_tag(str(key))
        task.specify_category(order.category)
        task.specify_priority(priority)
        task.specify_max_retries(MAX_LOST_WORKERS - 1)
        task.specify_cores(order.resources["cores"])
        task.specify_memory(order.resources["memMiB"])
        task.specify_disk(order.resources["diskMiB"])
        # Also if it is 0. Debian 12's library otherwise takes a number of GPUs from the other resources.
        task.specify_gpus(order.resources["gpus"])
        for name, text in order.texts.items():
            # Task.specify_buffer counts characters instead of bytes.
            library.work_queue_task_specify_buffer(task._task, text, len(text.encode()), name, 0)
        for name, path in order.cached_files.items():
            task.specify_input_file(path, name, cache=True)
        for name, path in order.files.items():
            task.specify_input_file(path, name, cache=False)
        task.specify_output_file(order.log, "_log", flags=library.WORK_QUEUE_WATCH, cache=False)
        task.specify_output_file(order.out_folder, "_out", cache=False)
        self._queue.submit(task)
        self._tasks[key] = task

    def cancel(self, key: int) -> None:
        """The worker kills the task's whole process group, which it does not do for the library's own time limit."""
        is_idle = self.is_waiting(key) or self.is_declined(key)
        task = self._tasks.pop(key)
        if is_idle:
            # CCTools 7.16 leaves a cancelled task in its queue, and crashes on it. This one fits no worker and expires.
            # A declined task stays on its worker until that has left, so that the next one is not sent there.
            task.specify_tag(WITHDRAWN)
            task.specify_feature(WITHDRAWN)
            task.specify_end_time(10**7)
            return
        self._queue.cancel_by_taskid(task.id)
        # Debian 12's library would keep the task for ever.
        self._queue._task_table.pop(task.id, None)

    def _locate(self, task: Any) -> Place:
        host = task.hostname or ""
        if host and task.host:
            address = task.host.rpartition(":")[0]
            host = self._names.find(host, address)
            self.addresses[host] = address
        return Place(host, task._task.time_when_commit_end / 1e6 or time.time())

    def is_waiting(self, key: int) -> bool:
        return bool(self._queue.task_state(self._tasks[key].id) == library.WORK_QUEUE_TASK_READY)

    def is_declined(self, key: int) -> bool:
        task = self._tasks[key]
        line = f"t.{task.id} {DECLINED}\n".encode()
        try:
            found = os.stat(task.order.log)
            # An older line is from a worker that has left.
            if found.st_size != len(line) or found.st_mtime < task._task.time_when_commit_start / 1e6 - CLOCK_TICK_SEC:
                return False
            with open(task.order.log, "rb") as log:
                return log.read() == line
        except OSError:
            return False

    def is_executing(self, key: int) -> bool:
        return bool(self._queue.task_state(self._tasks[key].id) == library.WORK_QUEUE_TASK_RUNNING)

    def list_running(self) -> Dict[int, Place]:
        return {key: self._locate(task) for key, task in self._tasks.items() if not self.is_waiting(key)}

    def list_waiting(self) -> List[int]:
        return [key for key in self._tasks if self.is_waiting(key)]

    def count_workers(self) -> int:
        return 0 if self._queue is None else int(self._queue.stats.workers_connected)

    def block(self, hosts: Iterable[str]) -> None:
        """Sends no tasks to these hosts. Their addresses help the framework to keep new workers off them."""
        if self._queue is None:
            return
        names: Set[str] = set()
        for host in hosts:
            names.update(self._names.list_reported(host), [self.addresses.get(host, host)])
        for name in names - self._blocked:
            self._queue.block_host(name)
        for name in self._blocked - names:
            self._queue.unblock_host(name)
        self._blocked = names

    def wait(self) -> Optional[Tuple[int, Outcome]]:
        """Serves the workers until a task ends, for up to a second. The task's place is still free afterwards."""
        task = self._queue.wait(1)
        if task is None or task.tag == WITHDRAWN:
            return None
        key = int(task.tag)
        del self._tasks[key]
        error = ""
        if task.result == library.WORK_QUEUE_RESULT_SIGNAL:
            error = f"it was killed by signal {task.return_status}"
        elif task.result != library.WORK_QUEUE_RESULT_SUCCESS:
            error = ERRORS.get(task.result, f"Work Queue reports {task.result_str}")
        has_run = task.result not in (library.WORK_QUEUE_RESULT_INPUT_MISSING, library.WORK_QUEUE_RESULT_MAX_RETRIES)
        sec = task._task.time_workers_execute_last / 1e6
        return key, Outcome(self._locate(task), sec, task.return_status, error, has_run)
