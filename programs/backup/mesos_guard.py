#!/usr/bin/env python3
"""Keeps a service from working on data that has been restored elsewhere, as on a lost host that returns. Python 3.6.

    mesos_guard.py UNIT SETTINGS-FOLDER

Exit status 1: the unit must not start. A store that does not answer stops nothing.
"""

import contextlib
import glob
import json
import os
import signal
import sys
import time

from mesos_restic import Json
from mesos_series import Claims, read_mark

STORE_SEC = 15
# systemd tries again at once, and each try asks the store.
PAUSE_SEC = 60


def is_given_up(settings: Json) -> bool:
    """For a directory."""
    place = {"source": settings["host"], "path": os.path.realpath(settings["path"])}
    return Claims(settings).is_given_up(place["source"], read_mark(settings, place))


def explain(settings: Json) -> str:
    name, host = settings["name"], settings["host"]
    return (
        f"{settings['path']} has been restored on another host, so its service stays stopped here; "
        "if the work has moved, run up to remove the service; "
        f"to continue on {host} instead, run restore --data {name} --replace {name}@{host}"
    )


def main(unit: str, folder: str) -> None:
    signal.signal(signal.SIGALRM, lambda *_: os._exit(0))
    signal.alarm(STORE_SEC)
    for file in glob.glob(f"{folder}/*.json"):
        with contextlib.suppress(Exception), open(file, encoding="utf8") as text:
            settings = json.load(text)
            if unit in settings.get("units", []) and is_given_up(settings):
                signal.alarm(0)
                print(explain(settings), flush=True)
                time.sleep(PAUSE_SEC)
                sys.exit(1)


if __name__ == "__main__":
    main(*sys.argv[1:])
