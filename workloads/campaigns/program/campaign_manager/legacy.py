"""Converts a run that an earlier version has begun, when the manager opens it."""

import contextlib
import glob
import itertools
import json
import logging
import os
import re
from typing import Dict, Iterator, Tuple

from . import files, logs, merges
from .files import Result
from .flow import FINAL_FILES, Flow
from .plan import Json, Plan
from .summary import is_complete

# `TIME NODE STATE ...`: the time is in microseconds, and the node is the task's position in its chunk.
LINE = re.compile(rb"(\d{10,}) (\d+) ([0-4]) ")
COMPLETE, FAILED = 2, 3
RULE = re.compile(rb"results/job-(\d+)\.")


def read_makeflow_log(path: str) -> Dict[int, Json]:
    """Returns what is known of each complete node. Lines that a power cut has damaged are skipped."""
    nodes: Dict[int, Json] = {}
    with open(path, "rb") as file:
        for match in filter(None, map(LINE.match, file)):
            microseconds, position, state = map(int, match.groups())
            node = nodes.setdefault(position, {"began": microseconds / 1e6, "failures": 0})
            node.update(state=state, ended=microseconds / 1e6, failures=node["failures"] + (state == FAILED))
    return {position: node for position, node in nodes.items() if node.pop("state") == COMPLETE}


def read_first_job(makeflow: str) -> int:
    with open(makeflow, "rb") as file:
        return next(int(match.group(1)) for match in map(RULE.match, file) if match)


def list_complete(plan: Plan) -> Iterator[Tuple[int, Json]]:
    """A production had many chunks, and a validation a single one."""
    keys = [] if plan.production else list(itertools.chain.from_iterable(step.keys for step in plan.steps))
    for path in glob.glob("chunk-[0-9]*.makeflow.makeflowlog"):
        first = read_first_job(os.path.splitext(path)[0]) if plan.production else 0
        for position, node in sorted(read_makeflow_log(path).items()):
            yield (first + position if plan.production else keys[position]), node


def read_task_facts(task_id: str) -> Json:
    with contextlib.suppress(ValueError, LookupError, TypeError):
        facts = json.loads(logs.read_end(logs.kept_path(task_id), 1000).splitlines()[-1])
        return {"host": facts["host"], "sec": facts["ended"] - facts["began"]}
    return {}


def read_summary() -> Json:
    with contextlib.suppress(OSError, ValueError), open("summary.json", encoding="utf-8") as file:
        return dict(json.load(file))
    return {}


def take_over(flow: Flow) -> None:
    """The finished tasks of a run that a version up to 1.2 began with makeflow."""
    record, plan = flow.record, flow.plan
    if record.facts.get("begunByMakeflow") or not os.path.exists("chunk-0001.makeflow.makeflowlog"):
        return
    summary = read_summary()
    recorded = {
        item["path"]: Result(os.path.basename(item["path"]), item["bytes"], item["sha256"], item.get("url"), 0)
        for item in summary.get("results", [])
    }
    # Those versions did not sync their results.
    os.sync()
    completed = 0.0
    for key, node in list_complete(plan):
        name, task_id = plan.result_names(key)[0], plan.task_id(key)
        result = recorded.get(f"results/{name}") or files.read_result("results", name, bool(plan.upload_url(key)))
        has_passed = summary.get("passed") and (not plan.production or f"results/{name}" in recorded)
        if has_passed:
            completed = max(completed, node["ended"])
            # The summary has no digests of earlier stages, whose files may have been removed since.
            result = result or Result(name, 1, "unknown", None, 0)
        if result and result.size > 0:
            record.sql("INSERT OR IGNORE INTO tasks (key, id, state) VALUES (?, ?, 'queued')", key, task_id)
            flow.record_done(key, [result], basis=flow.find_basis(key) or "", **node, **read_task_facts(task_id))
    flow.add_planned_tasks()
    record.set_fact("completed", completed)
    record.set_fact("begunByMakeflow", True)
    record.commit()
    for path in glob.glob("_credential-*") + list(FINAL_FILES if record.count("queued", "blocked") else []):
        files.remove(path)
    logging.info("took over %d finished tasks from makeflow's logs", record.count("done"))


def convert(flow: Flow) -> None:
    take_over(flow)
    record = flow.record
    if "commandsForSh" in record.facts:
        return
    # Versions up to 1.3 ran commands in sh. Those with results stay there, so that no run mixes two shells.
    begun = {step.stage["command"] for step in flow.plan.steps if record.count("done", keys=step.keys)}
    record.set_fact("commandsForSh", sorted(begun))
    # They gave a merge's result no fixed name.
    if record.facts.get("summary") and is_complete(flow):
        merges.link_merged(flow)
