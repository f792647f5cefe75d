"""Finds disks that a host should have mounted, but has not."""

import os
import pathlib
import shutil
from typing import Iterable, List

from host_base import run


def find_missing_mounts(folders: Iterable[str]) -> List[str]:
    """The bare mount points at or above these folders. systemd knows them from /etc/fstab and from mount units."""
    paths = [pathlib.Path(form) for folder in folders for form in (folder, os.path.realpath(folder))]
    # An automount point counts as mounted.
    bare = {str(above) for path in paths for above in (path, *path.parents) if not os.path.ismount(str(above))}
    if not bare or shutil.which("systemctl") is None:
        return []
    # systemctl takes a path for the name of its mount unit.
    blocks = run("systemctl", "show", "-p", "Where,LoadState,ActiveState", *sorted(bare))[1].split("\n\n")
    units = [dict(line.partition("=")[::2] for line in block.splitlines()) for block in blocks]
    declared = [unit for unit in units if unit.get("Where") and unit["LoadState"] == "loaded"]
    return [unit["Where"] for unit in declared if unit["ActiveState"] not in ("active", "reloading")]
