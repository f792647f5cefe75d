"""Describes an attempt to Work Queue. Its steps are calls of the functions in task.sh and transfer.sh."""

import os
import shlex
from typing import Dict, List

from . import logs
from .engine import Order
from .files import INCOMING, UNSENT, Result
from .flow import Flow
from .plan import STEP, Input, Json, Plan, is_url

SCRIPTS = os.path.dirname(os.path.abspath(__file__))
PROBE_ID = "probe"
# In a task's folder.
RELEASE, TARBALL, REFERENCE = "_release", "_release.tar.gz", "_reference"


def call(*words: object) -> str:
    return " ".join(shlex.quote(str(word)) for word in words)


def create_order(task_id: str, stage: Json, steps: List[str], sent: Dict[str, str]) -> Order:
    texts = {"_steps.sh": "\n".join([*steps, ""])}
    log, folder = logs.live_path(task_id), f"{INCOMING}/{task_id}"
    return Order(stage["name"], stage["resources"], texts, {}, {"_task.sh": f"{SCRIPTS}/task.sh", **sent}, log, folder)


def order_probe(on_workers: Json) -> Order:
    """Each CVMFS client sees a release only when its own catalog has expired, so the wait must be on a worker."""
    stage = {"name": "_probe", "resources": {"cores": 1, "memMiB": 16, "diskMiB": 1, "gpus": 0}}
    wait = call("_wait_for", on_workers["waitSec"], "waitSec", *on_workers["paths"])
    return create_order(PROBE_ID, stage, [wait], {})


def order_with_inputs(plan: Plan, key: int, inputs: List[Input], steps: List[str]) -> Order:
    """Credentials are not cached, so a task gets the ones that are current when it starts."""
    sent = {f"_credential-{variable}": path for variable, path in plan.settings["credentials"].items()}
    first = [call("_use_credential", variable, f"_credential-{variable}") for variable in plan.settings["credentials"]]
    if plan.upload_url(key) or any(is_url(item.location) for item in inputs):
        sent["_transfer.sh"] = f"{SCRIPTS}/transfer.sh"
        first.append(". ./_transfer.sh")
    on_workers = plan.settings.get("onWorkers")
    if on_workers:
        first.append(call("_wait_for", on_workers["lagSec"], "lagSec", *on_workers["paths"]))
    for location, name, sha256 in inputs:
        if is_url(location):
            first.append(call("_download", location, name, sha256 or ""))
        else:
            sent[name] = location
        if sha256:
            first.append(call("_check_input", name, sha256))
    return create_order(plan.task_id(key), plan.stage(key), first + steps, sent)


def locate_release(plan: Plan) -> str:
    return RELEASE if "tarball" in plan.assignment else str(plan.assignment["release"]["location"])


def list_running_steps(plan: Plan, shell: str) -> List[str]:
    copy = call("_make_private", *plan.settings["files"])
    if not plan.assignment:
        return [copy, call("_run_command", shell)]
    unpack = [call("_unpack_release", TARBALL, RELEASE)] if "tarball" in plan.assignment else []
    return [copy, *unpack, call("_run_command", shell, locate_release(plan))]


def format_command(plan: Plan, key: int, input_names: List[str]) -> str:
    values = {"output": f"results/{plan.result_names(key)[0]}"}
    if plan.production and plan.is_job(key):
        seed, events = plan.production["seed"] + key - 1, plan.production["eventsPerJob"]
        values.update(seed=str(seed), events=str(events), job=str(key))
    else:
        values.update(input=input_names[0], inputs=" ".join(input_names))
    if plan.assignment:
        values["release"] = locate_release(plan)
    if plan.uses_reference(key):
        values["reference"] = f"{REFERENCE}/{input_names[0]}"
    variables = [f"{name}={call(value)} _{name}={call(value)}" for name, value in values.items()]
    command = "".join(values[part] if index % 2 else part for index, part in enumerate(plan.stage(key)["parts"]))
    # On the command's first line, so that the shell's messages have its line numbers.
    return f"{' '.join(variables)}; {call('set', '--', *input_names)}; {command}\n"


def list_closing_steps(plan: Plan, key: int) -> List[str]:
    stage, names = plan.stage(key), plan.result_names(key)
    main = f"results/{names[0]}"
    declared = [output["file"] for output in stage["outputs"]]
    collect = [call("_collect", file.replace("{output}", main), name) for file, name in zip(declared, names)]
    steps = [call("_read_verdict", main)] if stage["verdict"] else []
    # What a validation's last stage has written usually explains its failure.
    is_report = stage["verdict"] or (plan.is_last(key) and not plan.production)
    steps += [*collect, "_require_success"] if is_report else ["_require_success", *collect]
    for file, name in zip(declared, names):
        steps.append(call("_require_result", "-s" if name == names[0] else "-f", name, file))
    steps.append(call("_note_undeclared", plan.task_id(key)))
    url = plan.upload_url(key)
    if url:
        steps.append(call("_upload", "_out", url, *names) + " || : >_out/_unsent")
    return steps


def order_task(flow: Flow, key: int) -> Order:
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
    stage = plan.stage(key)
    shell = "sh" if stage["command"] in record.facts["commandsForSh"] else "bash"
    order = order_with_inputs(plan, key, inputs, [*list_running_steps(plan, shell), *list_closing_steps(plan, key)])
    order.files["_shell.sh"] = f"{SCRIPTS}/shell.sh"
    order.texts.update(stage["scripts"])
    if "tarball" in plan.assignment:
        order.cached_files[TARBALL] = plan.assignment["tarball"]
    order.texts["_command.sh"] = format_command(plan, key, names)
    order.cached_files.update({name: os.path.abspath(name) for name in plan.settings["files"]})
    return order


def order_upload(plan: Plan, key: int, results: List[Result]) -> Order:
    """For results that came back because their upload failed, typically with a token that the task had outlived."""
    inputs = [Input(f"{UNSENT}/{result.name}", result.path, result.sha256) for result in results]
    upload = call("_upload", "results", plan.upload_url(key), *(result.name for result in results))
    return order_with_inputs(plan, key, inputs, [upload])
