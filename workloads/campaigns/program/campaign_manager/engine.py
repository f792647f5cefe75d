"""Work Queue's library, in the versions from Debian 12's to CCTools 7."""

import itertools
import sys
import time
import types
from typing import Any, Dict, Iterable, List, NamedTuple, Set, Tuple

from . import admission
from .host_names import HostNames
from .inbox import Inbox
from .plan import STEP, Json

try:
    from ndcctools import work_queue as library
except ImportError:
    # Debian 12's library imports distutils.spawn, which its package does not depend on. Only its Factory uses that.
    for unused in ("distutils", "distutils.spawn"):
        sys.modules.setdefault(unused, types.ModuleType(unused))
    import work_queue as library

# The tasks of an unresponsive worker are reassigned after twice this time.
KEEPALIVE_SEC = 30
# The tag of tasks that are not wanted. No worker has a feature of this name.
WITHDRAWN = "withdrawn"
OUT_OF_DISK = "out of disk space"

ERRORS = {
    library.WORK_QUEUE_RESULT_INPUT_MISSING: "an input is missing or unreadable on the campaign's host",
    library.WORK_QUEUE_RESULT_OUTPUT_MISSING: "its files could not be fetched from the worker",
    library.WORK_QUEUE_RESULT_RESOURCE_EXHAUSTION: OUT_OF_DISK,
}
# Of a task that has returned to the queue, and may not start again.
LOSSES = (library.WORK_QUEUE_RESULT_TASK_TIMEOUT, library.WORK_QUEUE_RESULT_MAX_RETRIES)


class Order(NamedTuple):
    """What Work Queue needs for one attempt. Files and texts are listed by their names in the sandbox."""

    step: str
    resources: Json
    texts: Dict[str, str]
    # All tasks of a worker get writable links to one copy of these, so a task's steps must copy or remove them.
    cached_files: Dict[str, str]
    files: Dict[str, str]
    inbox: Inbox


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
    is_lost: bool = False


class Turn(NamedTuple):
    started: Dict[int, Place]
    ended: Dict[int, Outcome]
    # It has ended because its time was over.
    is_quiet: bool


class Workers(NamedTuple):
    connected: int = 0
    idle: int = 0


def name_size(resources: Json) -> str:
    """The framework starts workers of this size. `findSize` in workQueue/program/sizes.ts reads the name."""
    return "{cores}c-{memMiB}m-{diskMiB}d-{gpus}g".format(**resources)


def prevent_start(task: Any) -> None:
    """The task fits no worker any more. If it is in the queue, or returns there, the library ends it as expired."""
    task.specify_feature(WITHDRAWN)
    task.specify_end_time(10**7)


def make_placeholder() -> Any:
    """A task that heads the queue for ever.

    When the head has just started and one task is left, CCTools 7.16 crashes on the next question about its status.
    """
    task = library.Task("true")
    task.key = None
    task.specify_tag(WITHDRAWN)
    task.specify_category(WITHDRAWN)
    task.specify_feature(WITHDRAWN)
    task.specify_priority(10**15)
    task.specify_cores(1)
    task.specify_memory(1)
    task.specify_disk(1)
    task.specify_gpus(0)
    return task


def count_tries(task: Any) -> int:
    # The binding's `total_submissions` reads a field that the library no longer has.
    return int(task._task.try_count)


class Engine:
    """Listens only while it is needed: workers exit when their manager closes."""

    def __init__(self, settings: Json) -> None:
        self._settings = settings
        self._queue: Any = None
        self._tasks: Dict[int, Any] = {}
        self._turns = itertools.count()
        # The keys of the tasks that have not started, the oldest first.
        self.waiting: List[int] = []
        self.running: Dict[int, Place] = {}
        self._blocked: Set[str] = set()
        self._categories: Set[str] = set()
        self.names = HostNames(settings.get("hostNamesFile"))
        # Seconds of work lost with workers, by step.
        self._lost_sec: Dict[int, float] = {}
        # Of all hosts that have run a task.
        self.addresses: Dict[str, str] = {}
        self._is_encrypted = "tls" in settings and admission.can_encrypt()
        if settings.get("tls") == "required" and not self._is_encrypted:
            sys.exit(
                "this CCTools cannot encrypt; in workloads.workQueue, name 7.4 or later as `cctools`, "
                "or accept plain text with `tls: false`"
            )
        self._feature = admission.derive_feature(settings["passwordFile"]) if settings.get("isPrivate") else None

    def _open(self) -> None:
        settings = self._settings
        tls = {"ssl": admission.create_certificate(settings["privateFolder"])} if self._is_encrypted else {}
        try:
            queue = library.WorkQueue(settings["port"], **tls)
        except Exception:
            sys.exit(f"cannot listen on port {settings['port']}; stop the program that uses it, or change `port`")
        if self._is_encrypted:
            admission.limit_handshakes(settings["port"])
        # Before the name: a manager with a name reports to a public catalog by default.
        queue.specify_catalog_server(",".join(settings["catalogs"]), 0)
        queue.specify_name(settings["project"])
        queue.specify_priority(settings.get("priority", 0))
        if "passwordFile" in settings and not queue.specify_password_file(settings["passwordFile"]):
            sys.exit(f"cannot read {settings['passwordFile']}")
        queue.specify_keepalive_interval(KEEPALIVE_SEC)
        queue.specify_keepalive_timeout(KEEPALIVE_SEC)
        if library.__name__.startswith("ndcctools"):
            queue.submit(make_placeholder())
        self._queue = queue
        self._blocked = set()
        self._categories = set()

    @property
    def is_open(self) -> bool:
        return self._queue is not None

    def close(self) -> None:
        """Workers end their tasks when they lose their manager."""
        if self._queue is not None:
            # The library has no other public way, and reads the tasks once more.
            self._queue.__del__()
            self._queue._task_table.clear()
        self._queue = None
        self._tasks.clear()
        self.waiting.clear()
        self.running.clear()
        # To the framework, the next queue is another manager.
        self._lost_sec.clear()

    def _locate_transfers(self) -> Tuple[str, Dict[str, str]]:
        """Returns the server's URL, and the files that a task needs to trust it. It may get a certificate any time."""
        url = str(self._settings["transfersUrl"])
        try:
            with open(self._settings.get("authoritiesFile", ""), encoding="ascii") as file:
                return url.replace("http:", "https:", 1), {"_authorities.pem": file.read()}
        except FileNotFoundError:
            return url, {}

    def _format_tag(self, key: int) -> str:
        """The framework cannot see that a task repeats an earlier one, so it takes the lost time from the tags."""
        lost_sec = self._lost_sec.get(key // STEP)
        return str(key) if lost_sec is None else f"{key} lost={lost_sec:.0f}"

    def _specify_size(self, task: Any, order: Order) -> None:
        """A task without resources gets a whole worker that has its category's minimum (task_worker_box_size)."""
        size = order.resources
        category = f"campaign:{name_size(size)}:{order.step}"
        if category not in self._categories:
            self._categories.add(category)
            least = {"cores": size["cores"], "memory": size["memMiB"], "disk": size["diskMiB"], "gpus": size["gpus"]}
            self._queue.specify_category_min_resources(category, least)
        task.specify_category(category)
        # Debian 12's library would give it the worker's GPUs.
        if size["gpus"] == 0:
            task.specify_gpus(0)

    def submit(self, key: int, order: Order, rank: int, may_step_back: bool = False) -> None:
        """Tasks of a higher rank start first, and those of one rank in their order."""
        if self._queue is None:
            self._open()
        task = library.Task("exec sh _task.sh")
        task.key = key
        task.specify_tag(self._format_tag(key))
        self._specify_size(task, order)
        # Of tasks with the same priority, Debian 12's library would start the newest first.
        task.specify_priority(rank * 10**10 - next(self._turns))
        if may_step_back:
            # By default, it would get the same worker again.
            task.specify_algorithm(library.WORK_QUEUE_SCHEDULE_RAND)
        if self._feature is not None:
            task.specify_feature(self._feature)
        # The least that the library allows: 0 means no limit.
        task.specify_max_retries(1)
        # Other users of a worker's host can read the task's files, but not its environment.
        url, trust = self._locate_transfers()
        task.specify_environment_variable("MESOS_CAMPAIGN_URL", url + order.inbox.name)
        for name, text in {**order.texts, **trust}.items():
            # Task.specify_buffer counts characters instead of bytes.
            library.work_queue_task_specify_buffer(task._task, text, len(text.encode()), name, 0)
        for name, path in order.cached_files.items():
            task.specify_input_file(path, name, cache=True)
        for name, path in order.files.items():
            task.specify_input_file(path, name, cache=False)
        task.specify_output_file(order.inbox.log, "_log", flags=library.WORK_QUEUE_WATCH, cache=False)
        task.specify_output_file(order.inbox.report, "_report", flags=library.WORK_QUEUE_WATCH, cache=False)
        task.specify_output_file(order.inbox.out, "_out", cache=False)
        self._queue.submit(task)
        self._tasks[key] = task
        self.waiting.append(key)

    def announce(self, left_by_key: Dict[int, int], left: int) -> None:
        """Tells the framework how many more tasks are ready: like each waiting one, and in all."""
        if self._queue is None:
            return
        for key, count in left_by_key.items():
            self._tasks[key].specify_tag(f"{self._format_tag(key)} left={count}")
        self._queue.specify_num_tasks_left(left)

    def withdraw(self, key: int) -> None:
        """A task that has declined stays on its worker until that has left, so that the next one is not sent there."""
        task = self._forget(key)
        task.key = None
        # Not its category: CCTools 7 would keep counting the task in the former one.
        task.specify_tag(WITHDRAWN)
        prevent_start(task)

    def cancel(self, key: int) -> None:
        """The worker kills the task's whole process group, which it does not do for the library's own time limit."""
        # CCTools 7.16 leaves a cancelled task in its queue, and crashes on it.
        if not self.is_executing(key):
            self.withdraw(key)
            return
        task = self._forget(key)
        self._queue.cancel_by_taskid(task.id)
        # Debian 12's library would keep the task for ever.
        self._queue._task_table.pop(task.id, None)

    def _forget(self, key: int) -> Any:
        if self.running.pop(key, None) is None:
            self.waiting.remove(key)
        return self._tasks.pop(key)

    def _locate(self, task: Any) -> Place:
        host = task.hostname or ""
        if host and task.host:
            address = task.host.rpartition(":")[0]
            host = self.names.find(host, address)
            self.addresses[host] = address
        return Place(host, task._task.time_when_commit_end / 1e6 or time.time())

    def is_executing(self, key: int) -> bool:
        return bool(self._queue.task_state(self._tasks[key].id) == library.WORK_QUEUE_TASK_RUNNING)

    def survey_workers(self) -> Workers:
        if self._queue is None:
            return Workers()
        stats = self._queue.stats
        return Workers(stats.workers_connected, stats.workers_idle)

    def block(self, hosts: Iterable[str]) -> None:
        """Sends no tasks to these hosts. Their addresses help the framework to keep new workers off them."""
        if self._queue is None:
            return
        names: Set[str] = set()
        for host in hosts:
            names.update(self.names.list_reported(host), [self.addresses.get(host, host)])
        for name in names - self._blocked:
            self._queue.block_host(name)
        for name in self._blocked - names:
            self._queue.unblock_host(name)
        self._blocked = names

    def wait(self) -> Turn:
        """Serves the workers until a task ends, for up to a second. The task's place is still free afterwards."""
        task = self._queue.wait(1)
        started = {key: self._locate(self._tasks[key]) for key in self.waiting if count_tries(self._tasks[key]) > 0}
        ended = {}
        for key, place in started.items():
            # The library would repeat a task that loses its worker, without a word.
            prevent_start(self._tasks[key])
            self.waiting.remove(key)
            self.running[key] = place
        # It has done so within this turn. Both starts would share one inbox and one address for their upload.
        repeated = [key for key in started if count_tries(self._tasks[key]) > 1]
        if task is not None and task.key is not None:
            ended[task.key] = describe_outcome(task, self.running[task.key])
            self._forget(task.key)
        for key in repeated:
            if key not in ended:
                self.cancel(key)
            started[key] = started[key]._replace(host="")
            ended[key] = describe_loss(started[key])
        for key, outcome in ended.items():
            if outcome.is_lost:
                self._lost_sec[key // STEP] = self._lost_sec.get(key // STEP, 0) + outcome.sec
        return Turn(started, ended, is_quiet=task is None)


def describe_loss(place: Place) -> Outcome:
    return Outcome(place, time.time() - place.began, -1, has_run=False, is_lost=True)


def describe_outcome(task: Any, place: Place) -> Outcome:
    if task.result in LOSSES:
        return describe_loss(place)
    error = ""
    if task.result == library.WORK_QUEUE_RESULT_SIGNAL:
        error = f"it was killed by signal {task.return_status}"
    elif task.result != library.WORK_QUEUE_RESULT_SUCCESS:
        error = ERRORS.get(task.result, f"Work Queue reports {task.result_str}")
    has_run = task.result != library.WORK_QUEUE_RESULT_INPUT_MISSING
    return Outcome(place, task.cmd_execution_time / 1e6, task.return_status, error, has_run)
