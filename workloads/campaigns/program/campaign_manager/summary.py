"""Writes the files of a run that has ended: `Summary` in api.ts. Long lists go from the record straight to the disk."""

import itertools
import json
import os
from typing import Any, Iterator, List, Optional, TextIO

from . import audit, files, logs, merges
from .flow import PENDING, Flow
from .plan import Json, Step
from .record import Reader

# Entries of each list in the copy that the page serves.
SHORT = 10_000
SHORT_FAILURES = 100


def count_tasks(record: Reader, keys: range, running: int = 0) -> Json:
    done, failed = record.count("done", keys=keys), record.count("failed", keys=keys)
    unfinished = record.count("blocked", *PENDING, keys=keys)
    return {
        "total": done + failed + unfinished,
        "done": done,
        "failed": failed,
        "running": running,
        "waiting": unfinished - running,
        "retried": record.count("done", keys=keys, column="retried"),
    }


def describe_results(record: Reader, keys: range) -> Iterator[Json]:
    for result in record.results(keys):
        entry = {"path": result.path, "bytes": result.size, "sha256": result.sha256}
        yield {**entry, "url": result.url} if result.url else entry


def summarize_stage(record: Reader, name: str, keys: range, start: float, limit: Optional[int]) -> Json:
    span = "FROM tasks WHERE key >= ? AND key < ? AND state != 'surplus'"
    totals = f"SELECT total(sec), max(CASE state WHEN 'done' THEN ended END) - min(began) {span}"
    task_sec, wall_sec = record.sql(totals, keys.start, keys.stop).fetchone()
    counts = count_tasks(record, keys)
    ends = record.sql(f"SELECT ended {span} AND state = 'done' ORDER BY ended", keys.start, keys.stop)
    stride = max(1, -(-counts["done"] // limit)) if limit else 1
    return {
        "name": name,
        **counts,
        "taskSec": round(task_sec, 1),
        "wallSec": round(wall_sec or 0, 1),
        "ends": (round(end - start, 3) for (end,) in itertools.islice(ends, stride - 1, None, stride)),
    }


def is_complete(flow: Flow) -> bool:
    """Whether all tasks are done, except for tolerated failures, and no job has repeated another."""
    failed_jobs = flow.record.count("failed", keys=flow.plan.steps[0].keys)
    is_done = flow.record.count("failed", "blocked", *PENDING) == failed_jobs
    return is_done and flow.are_failures_tolerated() and not flow.repeats_events()


def summarize(flow: Flow, strays: List[str], limit: Optional[int]) -> Json:
    record, plan = flow.record, flow.plan
    start, end = record.sql("SELECT min(began), max(ended) FROM tasks WHERE state != 'surplus'").fetchone()
    differing = [key for (key,) in record.sql("SELECT key FROM tasks WHERE differs AND +state = 'done'")]
    failed = map(plan.task_id, record.keys_in("failed", limit=SHORT_FAILURES if limit else -1))
    hosts = record.sql("SELECT host, count(*) FROM tasks WHERE +state = 'done' AND host != '' GROUP BY host")
    summary: Json = {
        "passed": is_complete(flow) and not strays and not differing,
        "tasks": count_tasks(record, range(plan.steps[-1].keys.stop)),
        "stages": [summarize_stage(record, name, keys, start, limit) for name, keys in plan.stage_spans()],
        "wallSec": round(end - start, 1) if start else 0,
        "hosts": {host: count for host, count in hosts},
        "failures": (
            {"task": task, "log": logs.kept_path(task), "lastLines": "\n".join(logs.last_lines(task))}
            for task in failed
        ),
        "lost": [],
        "strays": strays[:limit],
        "results": itertools.islice(describe_results(record, plan.steps[0 if plan.production else -1].keys), limit),
    }
    if differing or (is_complete(flow) and any(step.stage["verdict"] for step in plan.steps)):
        summary["verdict"] = "differs" if differing else "agrees"
        summary["differences"] = (
            {"task": plan.task_id(key), "files": [result.url or result.path for result in record.results_of(key)]}
            for key in differing[:limit]
        )
    if plan.assignment:
        summary["release"] = plan.assignment["release"]
    if summary["passed"] and "doubt" in plan.assignment:
        summary.update(passed=False, verdict="differs")
    if plan.production:
        jobs, events, seed = plan.production["jobs"], plan.production["eventsPerJob"], plan.production["seed"]
        asked_of_done_jobs = record.count("done", keys=plan.steps[0].keys) * events
        summary["production"] = {
            "jobs": jobs,
            "eventsAsked": jobs * events,
            "eventsAskedOfDoneJobs": asked_of_done_jobs,
            "seeds": [seed, seed + jobs - 1],
        }
        if flow.repeats_events():
            summary["repeatsEvents"] = True
        if len(plan.steps) > 1 and is_complete(flow):
            summary["merged"] = describe_results(record, plan.steps[-1].keys)
    return summary


def write_json(value: Any, file: TextIO, indent: str = "\n") -> None:
    """Like json.dump with an indent of 2, but it also takes iterators, without holding them in memory."""
    if value is None or isinstance(value, (str, int, float)):
        file.write(json.dumps(value))
        return
    is_object = isinstance(value, dict)
    opener, closer = ("{", "}") if is_object else ("[", "]")
    separator = opener
    for item in value:
        file.write(f"{separator}{indent}  {json.dumps(item) + ': ' if is_object else ''}")
        write_json(value[item] if is_object else item, file, indent + "  ")
        separator = ","
    file.write((indent if separator == "," else opener) + closer)


def write_digests(path: str, record: Reader, steps: List[Step]) -> None:
    with files.replacing(path) as file:
        file.writelines(f"{result.sha256}  {result.path}\n" for step in steps for result in record.results(step.keys))


def write_summary(flow: Flow) -> None:
    record, plan = flow.record, flow.plan
    strays = audit.list_strays(flow)
    summary = summarize(flow, strays, None)
    listed = [plan.steps[0 if plan.production else -1], *(plan.steps[-1:] if "merged" in summary else [])]
    write_digests("results.sha256", record, listed)
    with files.replacing("summary.json") as file:
        write_json({"name": plan.settings["name"], "kind": plan.settings["kind"], **summary}, file)
        file.write("\n")
    if plan.production and summary["passed"]:
        # The inputs of validations with `inputsFrom`.
        with files.replacing("_outputs") as file:
            for result in record.results(plan.steps[-1].keys, only_main=True):
                file.write(f"{result.url or os.path.abspath(result.path)} {result.sha256}\n")
    compared = [step for step, reader in zip(plan.steps, plan.steps[1:]) if plan.uses_reference(reader.keys[0])]
    if compared and is_complete(flow):
        write_digests("_comparable.sha256", record, compared)
    if is_complete(flow):
        merges.link_merged(flow)
        record.set_fact("completed", record.sql("SELECT max(ended) FROM tasks").fetchone()[0])
    record.set_fact("summary", json.loads(json.dumps(summarize(flow, strays, SHORT), default=list)))
    record.commit()
