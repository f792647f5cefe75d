"""What a snapshot of a directory will hold, and how much room it takes. Python 3.6."""

import contextlib
import fnmatch
import os
import stat
import urllib.parse
from typing import Dict, Iterator, List, Tuple

from mesos_directories import NOT_DATA

MIB = 1 << 20
# Linux's value, which some builds of Python 3.6 lack.
SEEK_HOLE = 4
# Each is named in a tag, and may cost a restore two calls of restic.
MAX_SPARSE_FILES = 100


def matches(pattern: List[str], names: List[str]) -> bool:
    """Whether restic's pattern covers a path. Both are split at their slashes."""
    if not pattern:
        return True
    if pattern[0] == "**":
        return any(matches(pattern[1:], names[start:]) for start in range(len(names) + 1))
    is_match = bool(names) and fnmatch.fnmatchcase(names[0], pattern[0].replace("[^", "[!"))
    return is_match and matches(pattern[1:], names[1:])


def walk(root: str, exclude: List[str]) -> Iterator[Tuple[str, os.stat_result]]:
    """Yields the relative paths of all files. A directory is yielded only if another file system begins there."""
    if not os.path.isdir(root):
        return
    patterns = [os.path.normpath(pattern).split("/") for pattern in [*exclude, *NOT_DATA]]
    device = os.stat(root).st_dev
    pending = [""]
    while pending:
        path = pending.pop()
        # A running app may delete files. restic reports those that cannot be read.
        with contextlib.suppress(OSError):
            status = os.lstat(os.path.join(root, path))
            if stat.S_ISDIR(status.st_mode) and status.st_dev == device:
                children = (os.path.join(path, name) for name in os.listdir(os.path.join(root, path)))
                pending += [one for one in children if not any(matches(each, one.split("/")) for each in patterns)]
            # restic does not save sockets.
            elif not stat.S_ISSOCK(status.st_mode):
                yield path, status


def is_plain_sparse(path: str, status: os.stat_result) -> bool:
    """Whether it has large holes, and neither further names nor attributes, which `restic dump` would lose."""
    if status.st_size - 512 * status.st_blocks < MIB or status.st_nlink > 1:
        return False
    with contextlib.suppress(OSError), open(os.open(path, os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
        # A compressing file system also reports few blocks.
        has_hole = os.lseek(file.fileno(), 0, SEEK_HOLE) < status.st_size
        return has_hole and set(os.listxattr(file.fileno())) <= {"security.selinux"}
    return False


class Contents:
    def __init__(self, root: str, exclude: List[str]) -> None:
        self.file_count = 0
        # Without holes, and once for each file with several names.
        self.bytes = 0
        self.left_out: List[str] = []
        self.holes: Dict[str, int] = {}
        linked = set()
        for path, status in walk(root, exclude):
            if stat.S_ISDIR(status.st_mode):
                self.left_out.append(os.path.join(root, path))
                continue
            self.file_count += 1
            if status.st_ino not in linked:
                self.bytes += min(status.st_size, 512 * max(1, status.st_blocks))
            if status.st_nlink > 1:
                linked.add(status.st_ino)
            if is_plain_sparse(os.path.join(root, path), status):
                self.holes[path] = status.st_size - 512 * status.st_blocks

    def list_tags(self) -> List[str]:
        largest = sorted(self.holes, key=lambda path: -self.holes[path])[:MAX_SPARSE_FILES]
        sparse = [f"sparse:{index}={urllib.parse.quote(os.fsencode(path))}" for index, path in enumerate(largest)]
        return [f"bytes={self.bytes}", f"files={self.file_count}", *sparse]


def list_sparse(tags: Dict[str, str]) -> List[str]:
    return [os.fsdecode(urllib.parse.unquote_to_bytes(path)) for key, path in tags.items() if key.startswith("sparse:")]
