"""Ends tasks of Mesos on their host. The agent reports that to their schedulers, as it does for any task that exits."""

import contextlib
import os
import signal
import time
from typing import List


def list_task_processes(ids: List[str]) -> List[int]:
    """A process that has ended has no environment, even before its parent has noticed."""
    wanted = {f"MESOS_TASK_ID={one}".encode() for one in ids}
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/environ", "rb") as variables:
            if wanted.intersection(variables.read().split(b"\0")):
                found.append(int(pid))
    return found


def signal_tasks(ids: List[str], number: int) -> None:
    for pid in list_task_processes(ids):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def end_tasks(ids: List[str], grace_sec: float) -> None:
    signal_tasks(ids, signal.SIGTERM)
    deadline = time.monotonic() + grace_sec
    while list_task_processes(ids) and time.monotonic() < deadline:
        time.sleep(0.2)
    signal_tasks(ids, signal.SIGKILL)
