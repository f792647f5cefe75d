"""Sent to an SSH store with each call, where it keeps a site's keys in the account's authorized_keys. Python 3.6."""

import fcntl
import glob
import os
import re
import shlex
import sys
from typing import Any, Dict, List

from mesos_gate import find_server

Json = Dict[str, Any]

GRANT = re.compile(r"(?<=mesos_gate\.py )(?:write|former)( [^\"]+\" \S+ \S+)")


def read_text(path: str) -> str:
    try:
        with open(path, encoding="utf8", errors="surrogateescape") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def replace_file(path: str, text: str) -> None:
    """In one step: a full disk must not cut the file short and lock everybody out."""
    path = os.path.realpath(path)
    descriptor = os.open(f"{path}.new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
    with open(descriptor, "w", encoding="utf8", errors="surrogateescape") as out:
        out.write(text)
        out.flush()
        os.fsync(descriptor)
    os.rename(f"{path}.new", path)


def format_line(grant: Json, gate: str, label: str) -> str:
    words = [sys.executable, "-IS", gate, grant["mode"], grant["folder"], grant["owner"]]
    command, key = " ".join(map(shlex.quote, words)), grant["key"]
    return f'restrict,command="{command}" {key} {label}'


def merge_lines(present: List[str], wanted: List[str], label: str) -> List[str]:
    """A host that has left an entry may only read its notes from now on. Lines without the label are not touched."""
    places = {found.group(1).partition('"')[0] for found in map(GRANT.search, wanted) if found}
    others = [line for line in present if not line.endswith(f" {label}")]
    former = []
    for line in present:
        found = GRANT.search(line) if line.endswith(f" {label}") else None
        if found is not None and found.group(1).partition('"')[0] not in places:
            former.append(GRANT.sub(r"former\1", line))
    return [*others, *former, *wanted]


def allow_keys(request: Json) -> Json:
    """With `isDryRun`, it only compares. Returns whether the store was as requested, and the machine's host keys."""
    label = f"pulumi-mesos:{request['name']}"
    home = os.path.expanduser("~/.ssh")
    keys, gate = f"{home}/authorized_keys", f"{home}/pulumi-mesos/{request['name']}/mesos_gate.py"
    wanted = [format_line(grant, gate, label) for grant in request["grants"]]
    if not request["isDryRun"]:
        find_server()
        os.umask(0o077)
        os.makedirs(os.path.dirname(gate), exist_ok=True)
        # Several sites may share the account. The lock ends with this process.
        fcntl.flock(os.open(f"{home}/pulumi-mesos/.lock", os.O_WRONLY | os.O_CREAT), fcntl.LOCK_EX)
        os.makedirs(request["folder"], exist_ok=True)
        if not os.access(request["folder"], os.W_OK):
            raise ValueError(f"{request['folder']} is not a writable folder")
    present = read_text(keys).splitlines()
    lines = merge_lines(present, wanted, label)
    is_current = sorted(lines) == sorted(present) and read_text(gate) == request["gate"]
    if not is_current and not request["isDryRun"]:
        replace_file(gate, request["gate"])
        replace_file(keys, "".join(f"{line}\n" for line in lines))
    host_keys = [" ".join(read_text(path).split()[:2]) for path in sorted(glob.glob("/etc/ssh/ssh_host_*_key.pub"))]
    return {"isCurrent": is_current, "hostKeys": host_keys}
