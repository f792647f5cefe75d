"""The forced command of a host's key on an SSH store. It confines the key to the host's own backups. Python 3.6.

    mesos_gate.py MODE FOLDER OWNER

OpenSSH's sftp-server does the work. Without root it cannot be kept in a folder, so each request passes through here
first (draft-ietf-secsh-filexfer-02, and OpenSSH's PROTOCOL). No key opens anything outside its FOLDER.

write   FOLDER has one entry of data. Changes the host OWNER's repository and notes, adds claims, and reads the rest
read    only reads that, for a rehearsal
former  only reads the notes, so that a host that was given up can learn that
site    FOLDER is the store. Changes the timers' backups of the cluster OWNER, and reads the rest
"""

import os
import re
import struct
import subprocess
import sys
from typing import List, Optional, Tuple

# Of Debian and Ubuntu, EL and the BSDs, SUSE, and Arch and Alpine.
SERVER_FOLDERS = ("/usr/lib/openssh", "/usr/libexec/openssh", "/usr/libexec", "/usr/libexec/ssh", "/usr/lib/ssh")
NOTES = (".hosts", ".saved", ".series")
MAX_PACKET_BYTES = 1 << 18

INIT, OPEN, CLOSE, READ, WRITE, LSTAT, FSTAT, SETSTAT, FSETSTAT, OPENDIR = 1, 3, 4, 5, 6, 7, 8, 9, 10, 11
READDIR, REMOVE, MKDIR, RMDIR, REALPATH, STAT, RENAME, SYMLINK, EXTENDED = 12, 13, 14, 15, 16, 17, 18, 20, 200
READ_ONLY = struct.pack(">I", 1)
NO_ATTRIBUTES = bytes(4)


def find_server() -> str:
    for folder in SERVER_FOLDERS:
        if os.access(f"{folder}/sftp-server", os.X_OK):
            return f"{folder}/sftp-server"
    raise ValueError("OpenSSH's sftp-server is not installed")


def take_string(data: bytes) -> Tuple[bytes, bytes]:
    """Returns the string at the start, and what follows it."""
    end = 4 + int.from_bytes(data[:4], "big")
    return data[4:end], data[end:]


class Gate:
    def __init__(self, mode: str, folder: str, owner: str) -> None:
        self.mode = mode
        self.root = [name for name in folder.split("/") if name]
        self.owner = owner

    def locate(self, path: bytes) -> Optional[List[str]]:
        """The names below the folder; None for a path outside it. No link leads out, because none can be made."""
        names = [name for name in os.fsdecode(path).split("/") if name not in ("", ".")]
        is_plain = path.startswith(b"/") and b"\0" not in path and ".." not in names
        return names[len(self.root) :] if is_plain and names[: len(self.root)] == self.root else None

    def may_read(self, path: bytes) -> bool:
        names = self.locate(path)
        return names is not None and (self.mode != "former" or (names != [] and names[0] in NOTES))

    def may_change(self, path: bytes) -> bool:
        names = self.locate(path)
        if self.mode not in ("site", "write") or not names:
            return False
        first, second = (*names, "")[:2]
        if self.mode == "site":
            backup = rf"\.?{re.escape(self.owner)}-\d{{8}}T\d{{6}}Z-(zookeeper|registry)(\.new)?"
            return (first, second) == (".hosts", self.owner) or re.fullmatch(backup, first) is not None
        if first in NOTES:
            # A note is written under a name that begins with a dot, and then renamed.
            return second.startswith((".", f"{self.owner}@"))
        # In a full store, any host may give up a repository's filler.
        return first == self.owner or re.fullmatch(r"reserve-\d", second) is not None

    def may_rename(self, paths: bytes) -> bool:
        old, rest = take_string(paths)
        new, _ = take_string(rest)
        is_claim = self.mode == "write" and (self.locate(new) or [])[:-1] == [".series"]
        return self.may_change(old) and (self.may_change(new) or (is_claim and not os.path.lexists(new)))

    def admit(self, kind: int, body: bytes) -> Optional[bytes]:
        """The request as the server gets it, or None. It loses its attributes, which set owners, modes and sizes."""
        first, rest = take_string(body)
        start = body[: len(body) - len(rest)]
        if kind == OPEN:
            is_allowed = self.may_read(first) if rest[:4] == READ_ONLY else self.may_change(first)
            body = start + rest[:4] + NO_ATTRIBUTES
        elif kind in (MKDIR, SETSTAT, FSETSTAT):
            is_allowed = kind == FSETSTAT or self.may_change(first)
            body = start + NO_ATTRIBUTES
        elif kind in (REMOVE, RMDIR):
            is_allowed = self.may_change(first)
        elif kind in (LSTAT, STAT, OPENDIR, REALPATH):
            is_allowed = self.may_read(first) or (kind == REALPATH and first == b".")
        elif kind == RENAME:
            is_allowed = self.may_rename(body)
        elif kind == EXTENDED and first == b"posix-rename@openssh.com":
            is_allowed = self.may_rename(rest)
        elif kind == EXTENDED and first == b"statvfs@openssh.com":
            is_allowed = self.may_read(take_string(rest)[0])
        elif kind == EXTENDED:
            is_allowed = first in (b"fsync@openssh.com", b"limits@openssh.com")
        else:
            # These work on what has been opened.
            is_allowed = kind in (CLOSE, READ, WRITE, FSTAT, READDIR)
        return body if is_allowed else None

    def filter(self, packet: bytes) -> bytes:
        """A refused request becomes one for a link, which the server itself then denies."""
        if packet[0] == INIT:
            return packet
        body = self.admit(packet[0], packet[5:])
        return bytes([SYMLINK]) + packet[1:5] if body is None else packet[:5] + body


def main(mode: str, folder: str, owner: str) -> None:
    os.umask(0o077)
    for name in {"write": NOTES, "site": (f".hosts/{owner}",)}.get(mode, ()):
        os.makedirs(f"{folder}/{name}", exist_ok=True)
    gate, requests = Gate(mode, folder, owner), sys.stdin.buffer
    with subprocess.Popen([find_server(), "-P", "symlink"], stdin=subprocess.PIPE) as server:
        assert server.stdin is not None
        while True:
            size = int.from_bytes(requests.read(4), "big")
            packet = requests.read(size) if size <= MAX_PACKET_BYTES else b""
            if len(packet) < max(size, 5):
                return
            packet = gate.filter(packet)
            server.stdin.write(struct.pack(">I", len(packet)) + packet)
            server.stdin.flush()


if __name__ == "__main__":
    main(*sys.argv[1:])
