"""Describes an attempt to Work Queue. Its steps are calls of the functions in task.sh and the scripts beside it."""

import functools
import hashlib
import os
import shlex
from typing import List, NamedTuple, Optional, Sequence, Tuple

from . import files
from .engine import Order, name_size
from .files import UNSENT, Result
from .flow import Flow
from .inbox import Inbox
from .plan import STEP, Input, Json, Plan, is_url

SCRIPTS = os.path.dirname(os.path.abspath(__file__))
# Larger files travel over HTTP. For smaller ones, starting curl would cost more than it saves.
LARGE_BYTES = 256 * 1024
# In the command's folder.
RELEASE, REFERENCE = "_release", "_reference"
TARBALL = "_release.tar.gz"


class Terms(NamedTuple):
    """What the dispatcher decides for one attempt."""

    disk_mib: int
    # The largest results that Work Queue may fetch.
    room_bytes: int
    # What the hosts to avoid call themselves.
    avoided_nodes: List[str]
    # An earlier attempt could not reach the campaign's HTTP server.
    is_indirect: bool


def call(*words: object) -> str:
    return " ".join(shlex.quote(str(word)) for word in words)


def measure(path: str) -> int:
    """Work Queue reports a file that is missing, and sends a folder as a whole."""
    return os.path.getsize(path) if os.path.isfile(path) else 0


@functools.lru_cache(maxsize=None)
def digest_common_file(path: str) -> str:
    """A run's files and its release do not change."""
    found = files.read_result(*os.path.split(path))
    return found.sha256 if found else ""


class Draft:
    def __init__(self, task_id: str, step: str, resources: Json, is_indirect: bool = False) -> None:
        self._is_indirect = is_indirect
        self.order = Order(step, resources, {}, {}, {"_task.sh": f"{SCRIPTS}/_task.sh"}, Inbox(task_id))
        self.steps = [f"_task={task_id} _large_bytes={LARGE_BYTES}"]

    def add(self, *words: object) -> None:
        self.steps.append(call(*words))

    def accept_worker(self, settings: Json, avoided_nodes: Sequence[str] = ()) -> None:
        size = name_size(self.order.resources)
        self.add("_accept_worker", settings.get("workerEnvironment", ""), size, *avoided_nodes)

    def use_credentials(self, settings: Json) -> None:
        for variable, path in settings["credentials"].items():
            self.order.inbox.offer_credential(path, variable, settings["passwordFile"])
            self.add("_use_credential", variable)

    def use_storage(self, settings: Json) -> None:
        self.order.files["_transfer.sh"] = f"{SCRIPTS}/_transfer.sh"
        trusted = " ".join(settings.get("trustedRedirects", []))
        self.steps += [". ./_transfer.sh", f"_trusted_redirects={call(trusted)}"]

    def send_input(self, item: Input) -> None:
        name = f"job/{item.name}"
        if is_url(item.location):
            self.add("_download", item.location, name, item.sha256 or "")
        elif self._is_indirect or measure(item.location) <= LARGE_BYTES:
            self.order.files[name] = item.location
        else:
            self.add("_fetch", self.order.inbox.offer(item.location), name)
        if item.sha256:
            self.add("_check_input", name, item.sha256)
        elif is_url(item.location):
            self.add("_note_digest", name)

    def send_common(self, path: str, name: str) -> None:
        """For what all tasks read. A large file travels once for each host, and a small one once for each worker."""
        size = measure(path)
        if self._is_indirect or size <= LARGE_BYTES:
            self.order.cached_files[name] = path
            if name != TARBALL:
                self.add("_make_private", name)
            return
        self.add("_fetch_common", self.order.inbox.offer(path), name, digest_common_file(path), size // 1024)
        if os.access(path, os.X_OK):
            self.add("chmod", "+x", name)

    def finish(self) -> Order:
        self.order.texts["_steps.sh"] = "\n".join([*self.steps, ""])
        return self.order


def order_probe(settings: Json) -> Order:
    """Each CVMFS client sees a release only when its own catalog has expired, so the wait must be on a worker."""
    on_workers = settings["onWorkers"]
    draft = Draft("probe", "_probe", settings["stages"][0]["resources"])
    draft.accept_worker(settings)
    draft.add("_wait_for", on_workers["waitSec"], "waitSec", *on_workers["paths"])
    return draft.finish()


def order_verification(settings: Json, questions: List[Tuple[object, ...]]) -> Order:
    """The first stage has room for an input. Any image will do, since the task makes no result."""
    draft = Draft("probe", "_probe", settings["stages"][0]["resources"])
    draft.accept_worker({})
    draft.use_credentials(settings)
    draft.use_storage(settings)
    for question in questions:
        draft.add(*question)
    return draft.finish()


def begin_order(plan: Plan, key: int, inputs: List[Input], terms: Terms) -> Draft:
    resources = {**plan.stage(key)["resources"], "diskMiB": terms.disk_mib}
    draft = Draft(plan.task_id(key), plan.steps[key // STEP].name, resources, terms.is_indirect)
    draft.steps.append(f"_room_bytes={terms.room_bytes}")
    draft.accept_worker(plan.settings, terms.avoided_nodes)
    draft.use_credentials(plan.settings)
    if plan.upload_url(key) or any(is_url(item.location) for item in inputs):
        draft.use_storage(plan.settings)
    on_workers = plan.settings.get("onWorkers")
    if on_workers:
        draft.add("_wait_for", on_workers["lagSec"], "lagSec", *on_workers["paths"])
    for item in inputs:
        draft.send_input(item)
    return draft


def locate_release(plan: Plan) -> str:
    return RELEASE if "tarball" in plan.assignment else str(plan.assignment["release"]["location"])


def format_command(plan: Plan, key: int, input_names: List[str]) -> str:
    values = {"output": f"results/{plan.result_names(key)[0]}", "inputs": " ".join(input_names)}
    if plan.production and plan.is_job(key):
        seed, events = plan.production["seed"] + key - 1, plan.production["eventsPerJob"]
        values.update(seed=str(seed), events=str(events), job=str(key))
    else:
        values["input"] = input_names[0]
    if plan.assignment:
        values["release"] = locate_release(plan)
    if plan.uses_reference(key):
        values["reference"] = f"{REFERENCE}/{input_names[0]}"
    return "".join(values[part] if index % 2 else part for index, part in enumerate(plan.stage(key)["parts"]))


def locate_upload(flow: Flow, key: int, inbox: Inbox) -> Optional[str]:
    """Nothing can stop an upload that has begun, so later attempts of its task keep out of its way."""
    url = flow.plan.upload_url(key)
    if url and key in flow.record.facts.get("contested", []):
        return f"{url}/again-{hashlib.sha256(inbox.name.encode()).hexdigest()[:8]}"
    return url


def order_task(flow: Flow, key: int, terms: Terms) -> Order:
    plan, record = flow.plan, flow.record
    if key < STEP:
        # All tasks of a run see their inputs alike, and versions up to 1.2 only numbered them.
        inputs = plan.declared_inputs(key, keep_names=not record.facts.get("begunByMakeflow"))
        names = [item.name for item in inputs]
    else:
        inputs = [Input(item.url or item.path, item.path, item.sha256) for item in record.results(plan.sources(key))]
        names = [item.path for item in record.results(plan.sources(key), only_main=True)]
    if plan.uses_reference(key):
        folder = plan.assignment.get("referenceFolder", os.getcwd())
        inputs += [Input(f"{folder}/{item.name}", f"{REFERENCE}/{item.name}", None) for item in inputs]
    stage, draft = plan.stage(key), begin_order(plan, key, inputs, terms)
    for name in plan.settings["files"]:
        draft.send_common(os.path.abspath(name), f"job/{name}")
    if "tarball" in plan.assignment:
        draft.send_common(plan.assignment["tarball"], TARBALL)
        draft.add("_unpack_release", TARBALL, f"job/{RELEASE}")
    if plan.assignment:
        draft.steps.append(f"_release={call(locate_release(plan))}")
    if stage["command"] in record.facts["commandsForSh"]:
        draft.steps.append("_shell=sh")
    draft.steps.append(stage["steps"])
    url = locate_upload(flow, key, draft.order.inbox)
    if url:
        draft.steps.append(
            f"_announce_upload && {call('_upload', '_out', url, *plan.result_names(key))} || _note unsent"
        )
    draft.order.files["_shell.sh"] = f"{SCRIPTS}/_shell.sh"
    draft.order.texts.update({**stage["scripts"], "_command.sh": format_command(plan, key, names)})
    return draft.finish()


def order_upload(flow: Flow, key: int, results: List[Result], terms: Terms) -> Order:
    """For results that came back because their upload failed, typically with a token that the task had outlived."""
    inputs = [Input(f"{UNSENT}/{result.name}", result.path, result.sha256) for result in results]
    draft = begin_order(flow.plan, key, inputs, terms)
    # Every attempt has the same bytes now, so one that cannot ask may go ahead.
    draft.steps.append('_announce_upload || [ "$_code" != 410 ] || exit')
    draft.add("_upload", "job/results", locate_upload(flow, key, draft.order.inbox), *(one.name for one in results))
    return draft.finish()
