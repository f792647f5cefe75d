"""Checks the files of an unpacked tarball or a Python environment against the record of their installation."""

import csv
import glob
import os
import re
import stat
from typing import Any, Dict, Iterable, Optional

from host_base import read_bytes, run

# The site or its administrator may replace settings, and Python rewrites its compiled modules.
CHANGEABLE_FILE = re.compile(r"^(etc|conf|var)/|\.pyc$")
NEVER_EMPTY_FILE = re.compile(r"\.(jar|so)$|^(s?bin|libexec/mesos)/[\w-]+$")
FINDS_ITS_MODULES = """import os, sys
modules = sys.prefix + "/lib/python%d.%d" % sys.version_info[:2]
sys.exit(sys.prefix == sys.base_prefix or not os.path.isdir(modules))"""


def regular_size(folder: str, name: str) -> Optional[int]:
    """None for a link, or a file that is missing."""
    try:
        found = os.lstat(os.path.join(folder, name))
    except (FileNotFoundError, NotADirectoryError):
        return None
    return found.st_size if stat.S_ISREG(found.st_mode) else None


def measure_files(prefix: str, names: Iterable[str]) -> Dict[str, Optional[int]]:
    return {name: regular_size(prefix, name) for name in names if not CHANGEABLE_FILE.search(name)}


def has_its_python(home: str) -> bool:
    """An environment links to the system's Python, which an upgrade of the system removes or replaces."""
    try:
        return bool(run(home + "/bin/python3", "-I", "-c", FINDS_ITS_MODULES)[0] == 0)
    except OSError:
        return False


def has_emptied_modules(home: str) -> bool:
    """By pip's own lists. Several packages may bring the same `__init__.py`, so those prove nothing."""
    for record in glob.glob(home + "/lib/python*/site-packages/*.dist-info/RECORD"):
        modules = os.path.dirname(os.path.dirname(record))
        rows = list(csv.reader(read_bytes(record).replace(b"\0", b"").decode(errors="replace").splitlines()))
        filled = [row[0] for row in rows if len(row) == 3 and row[2] not in ("", "0")]
        if not rows or any(regular_size(modules, name) == 0 for name in filled if not name.endswith("__init__.py")):
            return True
    return False


def are_files_intact(installed: Dict[str, Any]) -> bool:
    """The records of earlier versions have no sizes. There, only files that cannot be empty show the damage."""
    prefix, names = installed["prefix"], installed["files"]
    if not all(os.path.lexists(os.path.join(prefix, name)) for name in names):
        return False
    # Only an environment has links outside its folder.
    is_environment = any(map(os.path.isabs, names))
    if is_environment and not has_its_python(prefix):
        return False
    if "sizes" in installed:
        return all(regular_size(prefix, name) == size for name, size in installed["sizes"].items())
    if is_environment:
        return not has_emptied_modules(prefix)
    return all(regular_size(prefix, name) != 0 for name in names if NEVER_EMPTY_FILE.search(name))
