"""hand_over.py FOLDER USER FILE... runs as root, and keeps copies of credentials that only USER can read.

Grid tools insist on the mode 0600 and replace the file at each renewal, so neither a group nor an ACL would last.
"""

import contextlib
import hashlib
import os
import pwd
import stat
import sys
import time
from typing import Dict, List

POLL_SEC = 2
MAX_BYTES = 1 << 20
# Of a path, with those of its links.
MAX_PARTS = 255
# A Python that was built with an old C library lacks the name.
O_PATH = getattr(os, "O_PATH", 0o10000000)


def read_credential(path: str) -> bytes:
    """The owner of a folder or link could point it at any secret, so that must be root or the file's owner."""
    owners = set()
    parts = ["/", *path.split("/")]
    with contextlib.ExitStack() as opened:
        current = None
        for _ in range(MAX_PARTS):
            entry = os.open(parts.pop(0) or ".", O_PATH | os.O_NOFOLLOW, dir_fd=current)
            opened.callback(os.close, entry)
            status = os.fstat(entry)
            owners.add(status.st_uid)
            if stat.S_ISLNK(status.st_mode):
                first, *rest = os.readlink("", dir_fd=entry).split("/")
                parts = [first or "/", *rest, *parts]
            else:
                current = entry
            if not parts:
                break
        if parts or not stat.S_ISREG(status.st_mode) or status.st_size > MAX_BYTES:
            raise OSError("it is not a regular file of at most 1 MiB")
        if owners - {0, status.st_uid}:
            raise OSError("a folder or link in its path belongs neither to root nor to the file's owner")
        with open(f"/proc/self/fd/{current}", "rb") as file:
            return file.read(MAX_BYTES)


def update_copy(path: str, folder: str, uid: int) -> str:
    """Returns a line for the log. handedOver.ts reads the copy."""
    copy = os.path.join(folder, hashlib.sha256(os.fsencode(path)).hexdigest())
    try:
        data = read_credential(path)
        with open(os.open(copy + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o400), "wb") as file:
            os.fchown(file.fileno(), uid, -1)
            file.write(data)
        os.replace(copy + ".new", copy)
    except OSError as error:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(copy)
        return f"{path!a} is not handed over: {error.strerror or error}"
    return f"{path!a} is handed over"


def main(folder: str, user: str, paths: List[str]) -> None:
    uid = pwd.getpwnam(user).pw_uid
    logged: Dict[str, str] = {}
    while True:
        for path in paths:
            line = update_copy(path, folder, uid)
            if line != logged.get(path):
                print(line, flush=True)
            logged[path] = line
        time.sleep(POLL_SEC)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], sys.argv[3:])
