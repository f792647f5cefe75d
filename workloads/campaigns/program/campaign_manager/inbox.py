"""The folder through which one attempt's files come and go. Work Queue writes into it, and so does transfers.ts."""

import glob
import hashlib
import os
import secrets
import shutil
from typing import Dict, List, Optional

from .files import INCOMING, is_plain_file

# A task sends this file before it uploads anything to the remote storage.
UPLOADING = "put/_uploading"
# Added to the name of a folder that takes no more files.
CLOSED = "~"


class Inbox:
    def __init__(self, task_id: str) -> None:
        # Whoever knows the name may send the attempt's results.
        self.name = f"{task_id}.{secrets.token_hex(16)}"
        self._path = f"{INCOMING}/{self.name}"
        self.log, self.report, self.out = (f"{self._path}/{name}" for name in ("log", "report", "out"))
        self._offers = 0
        os.makedirs(f"{self._path}/put")

    def offer(self, path: str) -> str:
        """Lets the attempt fetch a file. Returns the name to ask for."""
        self._offers += 1
        self._link(path, str(self._offers))
        return str(self._offers)

    def offer_credential(self, path: str, variable: str, password_file: str) -> None:
        """Its name follows from the workers' password, so those who read the order on the network cannot ask for it."""
        with open(password_file, "rb") as file:
            self._link(path, hashlib.sha256(f"{self.name} {variable}\n".encode() + file.read()).hexdigest())

    def _link(self, path: str, name: str) -> None:
        os.makedirs(f"{self._path}/get", exist_ok=True)
        os.symlink(os.path.abspath(path), f"{self._path}/get/{name}")

    def gather(self, names: List[str]) -> Dict[str, str]:
        """Adds the files that have come over HTTP to those in `out`. Returns their digests."""
        digests = {}
        for name in names:
            digest = f"{self._path}/put/.{name}.sha256"
            if os.path.exists(digest) and not os.path.islink(self.out):
                os.makedirs(self.out, exist_ok=True)
                os.replace(f"{self._path}/put/{name}", f"{self.out}/{name}")
                with open(digest, encoding="ascii") as file:
                    digests[name] = file.read()
        return digests

    def close(self) -> bool:
        """Refuses all further files. Returns whether the attempt has begun to upload."""
        closed = self._path + CLOSED
        try:
            os.rename(self._path, closed)
        except FileNotFoundError:
            return False
        is_uploading = is_plain_file(f"{closed}/{UPLOADING}")
        shutil.rmtree(closed, ignore_errors=True)
        return is_uploading


def find_live_log(task_id: str) -> Optional[str]:
    return next(glob.iglob(f"{INCOMING}/{task_id}.*/log"), None)


def close_all() -> List[str]:
    """Closes the inboxes of an earlier manager. Returns the tasks that had begun to upload."""
    os.makedirs(INCOMING, exist_ok=True)
    os.chmod(INCOMING, 0o700)
    for path in glob.glob(f"{INCOMING}/*[!{CLOSED}]/put"):
        os.rename(os.path.dirname(path), os.path.dirname(path) + CLOSED)
    return [path.split("/")[1].split(".")[0] for path in glob.glob(f"{INCOMING}/*/{UPLOADING}")]


def remove_all() -> None:
    shutil.rmtree(INCOMING, ignore_errors=True)
    os.makedirs(INCOMING, 0o700, exist_ok=True)
