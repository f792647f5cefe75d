"""Compares the results on the disk with their recorded digests."""

import logging
import os
from typing import Iterator, List

from . import files
from .flow import Flow

BATCH = 1000


def inspect(flow: Flow, key: int, read_all: bool) -> str:
    """Returns "whole", "missing" or "damaged". verification.py checks uploaded results."""
    finding = "whole"
    for position, result in enumerate(flow.record.results_of(key)):
        if result.stamp == files.SPENT:
            # The manager may have been killed before it deleted the file.
            files.remove(result.path)
            continue
        try:
            if result.url or (os.stat(result.path).st_ctime_ns == result.stamp and not read_all):
                continue
        except FileNotFoundError:
            finding = "missing"
            continue
        found = files.read_result("results", result.name)
        if found is None or found.sha256 != result.sha256:
            return "damaged"
        flow.record.sql("UPDATE results SET stamp = ? WHERE task = ? AND position = ?", found.stamp, key, position)
    return finding


def remake(flow: Flow, key: int, finding: str) -> None:
    logging.info("%s runs again: its result is %s", flow.plan.task_id(key), finding)
    flow.reset(key)


def check_inputs(flow: Flow, key: int) -> None:
    """Has those inputs of a task made again that are missing or damaged."""
    for source in flow.plan.sources(key):
        finding = inspect(flow, source, read_all=True)
        if finding != "whole":
            remake(flow, source, finding)


def list_done(flow: Flow) -> Iterator[int]:
    """The record may change meanwhile."""
    keys = flow.record.keys_in("done", limit=BATCH)
    while keys:
        yield from filter(flow.plan.has, keys)
        keys = flow.record.keys_in("done", range(keys[-1] + 1, 2**62), BATCH)


def check_results(flow: Flow, is_requested: bool = False) -> Iterator[None]:
    """Has missing and damaged results made again. It yields after each task, so that the manager can go on.

    Results that are missing after the run has been complete count as moved to an archive, unless the owner asks.
    """
    record = flow.record
    moved = 0
    for key in list_done(flow):
        finding = inspect(flow, key, is_requested)
        may_be_moved = finding == "missing" and not is_requested
        if may_be_moved and record.task(key)["ended"] <= record.facts.get("completed", 0):
            moved += 1
        elif finding != "whole":
            remake(flow, key, finding)
        yield
    record.set_fact("moved", moved)


def list_strays(flow: Flow) -> List[str]:
    """The files among the results that no task has made."""
    query = "SELECT 1 FROM tasks JOIN results ON task = key WHERE id = ? AND ? IN (name, name || ?)"
    os.makedirs("results", exist_ok=True)
    return sorted(
        entry.path
        for entry in os.scandir("results")
        if not (entry.is_symlink() and entry.path.startswith(files.MERGED))
        and not (
            entry.name.isprintable()
            and flow.record.sql(query, entry.name.split(".")[0], entry.name, files.RECEIPT_SUFFIX).fetchone()
        )
    )
