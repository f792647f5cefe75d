"""Exchanges lines of JSON with the server (manager.ts) on standard input and output, and ends when the server does."""

import fcntl
import json
import logging
import os
import select
import signal
import sys
import time
from typing import List

from .plan import Json
from .run import Run

TICK_SEC = 0.9


class Channel:
    def __init__(self) -> None:
        self._buffer = b""
        # The library prints its warnings to standard output.
        self._output = os.fdopen(os.dup(1), "w")
        os.dup2(2, 1)

    def receive(self, timeout_sec: float) -> List[Json]:
        while select.select([0], [], [], timeout_sec)[0]:
            data = os.read(0, 1 << 20)
            if not data:
                raise EOFError
            self._buffer += data
            timeout_sec = 0
        *lines, self._buffer = self._buffer.split(b"\n")
        return [json.loads(line) for line in lines]

    def send(self, message: Json) -> None:
        print(json.dumps(message), file=self._output, flush=True)


def handle(run: Run, request: Json) -> Json:
    status, text = 200, ""
    if "settings" in request:
        run.reconfigure(request["settings"])
    elif "action" in request:
        status, text = run.act(request["action"], request.get("task"), request.get("state"))
    elif "workerEnds" in request:
        run.explain_losses(request["workerEnds"])
    else:
        run.is_held, run.excuse_failures = request["isHeld"], request["excuseFailures"]
    return {"status": status, "text": text}


def serve(run: Run, channel: Channel, requests: List[Json]) -> None:
    next_tick, reported = 0.0, ""
    while True:
        answers = [handle(run, request) for request in requests]
        is_news = bool(answers) or run.phase != reported
        if is_news or (time.monotonic() >= next_tick and reported != "ended"):
            run.tick()
            progress = run.report(is_news)
            channel.send({"progress": progress, "answers": answers})
            next_tick, reported = time.monotonic() + TICK_SEC, progress["phase"]
        requests = channel.receive(0 if run.work() else 1)


def main(run_folder: str, lock_path: str) -> None:
    os.chdir(run_folder)
    logging.basicConfig(format="%(message)s", level=logging.INFO)
    # A signal to the whole service must not interrupt the recording of a result. The server closes the input next.
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: None)
    channel = Channel()
    with open(lock_path, "w") as lock:
        # The manager of a server that was killed may still be ending.
        fcntl.flock(lock, fcntl.LOCK_EX)
        run = None
        try:
            requests: List[Json] = []
            while not requests:
                requests = channel.receive(1)
            run = Run(requests[0]["settings"])
            serve(run, channel, requests[1:])
        except (EOFError, BrokenPipeError):
            if run:
                run.close()


main(*sys.argv[1:])
