"""One host's share of the site's lock. It is sent with each login, and holds the share for as long as it runs.

Each process keeps a file with its holder locked, so the kernel frees the share however the process ends. The processes
of one command have the same holder, and do not exclude each other.
"""

import contextlib
import fcntl
import glob
import json
import os
import signal
import sys
import tempfile
from typing import Any, Dict, Iterator, List, Optional

# In memory, so it works with a full disk.
FOLDER = "/run/pulumi-mesos-lock"
# The last holder that has gone on to change the site. Others only had a share while they tried for the rest.
OWNER = FOLDER + "/owner"
# Verb and user of the latest owners, each pair once.
HISTORY = FOLDER + "/history"
MAX_HISTORY = 50

Holder = Dict[str, Any]


@contextlib.contextmanager
def exclusively() -> Iterator[None]:
    os.makedirs(FOLDER, 0o700, exist_ok=True)
    with open(FOLDER + "/guard", "w") as guard:
        fcntl.flock(guard, fcntl.LOCK_EX)
        yield


def read_shares() -> Dict[str, Holder]:
    """By path. Removes the files of processes that have ended."""
    shares = {}
    for path in glob.glob(FOLDER + "/share-*"):
        with open(path) as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                os.remove(path)
            except BlockingIOError:
                shares[path] = json.load(file)
    return shares


def write_json(path: str, value: object) -> None:
    with open(path + ".new", "w") as file:
        json.dump(value, file)
    os.replace(path + ".new", path)


def read_history() -> List[Holder]:
    with contextlib.suppress(FileNotFoundError), open(HISTORY) as file:
        return list(json.load(file))
    return []


def write_owner(holder: Holder) -> None:
    entry = {"verb": holder["verb"], "user": holder["user"]}
    others = [other for other in read_history() if other != entry]
    write_json(HISTORY, [entry, *others][:MAX_HISTORY])
    write_json(OWNER, holder)


def answer(rival: Optional[Holder]) -> None:
    owner = None
    with contextlib.suppress(FileNotFoundError), open(OWNER) as file:
        owner = json.load(file)
    print("\npulumi-mesos lock: " + json.dumps({"rival": rival, "owner": owner, "history": read_history()}), flush=True)


def serve(action: str, holder: Holder, lease_sec: int) -> None:
    """`action` is read, revoke or take. After take, each line of input renews the lease."""
    signal.alarm(lease_sec)
    with exclusively():
        shares = read_shares()
        rival = next((other for other in shares.values() if other["id"] != holder["id"]), None)
        if action == "revoke":
            write_owner(holder)
            for path in shares:
                os.remove(path)
        if action != "take" or rival is not None:
            answer(rival)
            return
        descriptor, path = tempfile.mkstemp(prefix="share-", dir=FOLDER)
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        os.write(descriptor, json.dumps(holder).encode())
        answer(None)
    for line in sys.stdin.buffer:
        signal.alarm(lease_sec)
        with exclusively():
            if not os.path.exists(path):
                return
            if line == b"own\n":
                write_owner(holder)
