"""Programs that `restore` has brought from a backup. Installations take them in place of their sources.

A record is a `KeptProgram` of operations/rescue/manifest.ts, with the `path` of its file.
"""

import contextlib
import glob
import json
import os
import re
from typing import Any, Dict, Iterator, List, Optional

from host_base import STATE, read_bytes

Json = Dict[str, Any]

# They may explain a later failure of the same step.
SOURCE_ERRORS: List[str] = []
# A simulation gives dnf other sources.
DNF_OPTIONS: List[str] = []


def programs_folder() -> str:
    return f"{STATE}/programs"


def list_restored() -> List[Json]:
    records = [json.loads(read_bytes(path)) for path in sorted(glob.glob(programs_folder() + "/*.json"))]
    return [record for record in records if os.path.exists(record["path"])]


def find_restored_artifact(artifact: Json) -> Optional[Json]:
    return next((record for record in list_restored() if record.get("artifact") == artifact["sha256"]), None)


def find_restored_package(package: Json) -> Optional[str]:
    """The path of its file. dnf accepts a version with its epoch, or without its release."""
    wanted = package.get("version")
    for record in list_restored():
        if record.get("package") != package["name"] or "artifact" in record:
            continue
        path: str = record["path"]
        if not wanted or wanted == record["version"]:
            return path
        if path.endswith(".rpm") and f"{record['version']}-".startswith(re.sub(r"^\d+:", "", wanted) + "-"):
            return path
    return None


def may_lack_repository() -> bool:
    """The repository of a restored package may be gone, and must not keep the host from using its other ones."""
    return any("artifact" not in record for record in list_restored())


def dnf_command() -> List[str]:
    return ["dnf", "-q", "-y", *DNF_OPTIONS] + ["--setopt=*.skip_if_unavailable=True"] * may_lack_repository()


@contextlib.contextmanager
def lost_repository_ignored() -> Iterator[None]:
    try:
        yield
    except RuntimeError as error:
        if not may_lack_repository():
            raise
        SOURCE_ERRORS.append(str(error))
