"""A host's file systems: whether they are mounted, and writes that outlast a power cut. Python 3.6."""

import contextlib
import glob
import os
import re
from typing import Dict, List

FSTAB = "/etc/fstab"
UNIT_FOLDER = "/etc/systemd/system"


def is_below(path: str, folder: str) -> bool:
    return (path + "/").startswith(folder.rstrip("/") + "/")


def read_lines(file: str) -> List[str]:
    with contextlib.suppress(FileNotFoundError), open(file, "rb") as content:
        return [os.fsdecode(line).strip() for line in content]
    return []


def read_mounts(table: str = "/proc/self/mounts") -> Dict[str, str]:
    """The types of file systems by mount point, from a file in the format of fstab(5)."""
    rows = [line.split() for line in read_lines(table) if not line.startswith("#")]
    return {
        re.sub(r"\\([0-7]{3})", lambda code: chr(int(code.group(1), 8)), row[1]): row[2]
        for row in rows
        if len(row) > 2 and row[1].startswith("/")
    }


def list_expected() -> List[str]:
    """The mount points of fstab and of enabled mount units."""
    lines = [line for unit in glob.glob(f"{UNIT_FOLDER}/*/*.mount") for line in read_lines(unit)]
    return [*read_mounts(FSTAB), *(line.split("=", 1)[1].strip() for line in lines if re.match(r"Where\s*=", line))]


def require_mounted(path: str) -> None:
    """Without its disk, a folder has no data or old data, and what is written to it is hidden at the next mount."""
    mounted = {"/", *read_mounts()}
    # Resolving a mounted one would hang if its file server is down.
    absent = {os.path.realpath(point) for point in list_expected() if os.path.normpath(point) not in mounted}
    for point in sorted(absent - mounted):
        if is_below(os.path.realpath(path), point):
            raise ValueError(f"{point} is not mounted, so {path} was not used; mount it, and try again")


def sync_folder(path: str) -> None:
    """Makes a new name in the folder outlast a power cut."""
    folder = os.open(path, os.O_DIRECTORY)
    # Some network file systems refuse this.
    with contextlib.suppress(OSError):
        os.fsync(folder)
    os.close(folder)


def write_file(path: str, text: str) -> None:
    """Replaces the file in one step: another program may be reading it."""
    os.makedirs(os.path.dirname(path), 0o755, exist_ok=True)
    with open(f"{path}.new", "w", encoding="utf8") as out:
        out.write(text)
        out.flush()
        os.fsync(out.fileno())
    os.chmod(f"{path}.new", 0o644)
    os.replace(f"{path}.new", path)
    sync_folder(os.path.dirname(path))
