"""Ending tasks on their host, with real processes."""

import os
import signal
import subprocess
import uuid

from host_tasks import end_tasks


def start(task: str, trap: str) -> "subprocess.Popen[bytes]":
    script = f"trap '{trap}' TERM; echo; while :; do read -r line; done"
    environment = dict(os.environ, MESOS_TASK_ID=task)
    process = subprocess.Popen(["sh", "-c", script], env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert process.stdout is not None
    process.stdout.readline()
    return process


def test_only_the_named_tasks_end_and_those_that_linger_are_killed() -> None:
    task = str(uuid.uuid4())
    with start(task, "exit 3") as polite, start(task, "") as deaf, start(f"{task}2", "exit 3") as other:
        try:
            end_tasks([task], 0.5)
            assert (polite.wait(5), deaf.wait(5), other.poll()) == (3, -signal.SIGKILL, None)
        finally:
            for process in (polite, deaf, other):
                process.kill()
