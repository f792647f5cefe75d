"""Creates Python environments from lock files."""

import glob
import os
import re
import shutil
from typing import Any, Dict, Optional, Tuple

from host_base import must, run
from host_intact import measure_files

SYSTEM_PYTHON = "/usr/bin/python3"
# EL 8 and 9 have these packages in AppStream. They leave `python3` as it is.
NEWER_PYTHONS = ["python3.12", "python3.11"]
# The lock file is complete, and nothing is compiled on a host.
PIP_INSTALL = ["install", "-q", "--disable-pip-version-check", "--no-input", "--no-cache-dir"]
PIP_LOCKED = ["--only-binary", ":all:", "--no-deps", "--require-hashes"]
PIP_FIX = "set `python.index` or `python.wheels` in the stack file to a source with these wheels for the host's Python"


def parse_python_version(text: str) -> Tuple[int, ...]:
    return tuple(int(number) for number in re.findall(r"\d+", text)[:2])


def read_python_version(python: str) -> str:
    return str(run(python, "-V")[1].strip()) if os.path.exists(python) else "no " + python


def find_python(minimum: str) -> Optional[str]:
    """The system's own if it is new enough, or else the oldest beside it that is."""
    for python in [SYSTEM_PYTHON, *sorted(glob.glob(SYSTEM_PYTHON + ".[1-9][0-9]"))]:
        if parse_python_version(read_python_version(python)) >= parse_python_version(minimum):
            return python
    return None


def explain_old_python(environment: Dict[str, Any]) -> str:
    return (
        f"{environment['prefix']} needs Python {environment['minPython']} or newer, but the host has"
        f" {read_python_version(SYSTEM_PYTHON)}; install a newer one as /usr/bin/python3.N in the host's `setup`,"
        " or run this workload on another system (docs/host-programs.md)"
    )


def can_create_environment(python: str) -> bool:
    """Debian has pip for new environments in a package of its own."""
    return bool(run(python, "-c", "import ensurepip")[0] == 0)


def replace_link(target: str, link: str) -> None:
    if os.path.lexists(link + ".new"):
        os.unlink(link + ".new")
    os.symlink(target, link + ".new")
    os.replace(link + ".new", link)


def create_environment(artifact: Dict[str, Any], lock_file: str, python: str) -> Dict[str, Any]:
    """`prefix` becomes a link to it when it is complete, so a failure leaves the former one in use.

    Returns the record for `is_artifact_installed`."""
    prefix = artifact["prefix"]
    home = f"{prefix}@{artifact['sha256'][:12]}"
    shutil.rmtree(home, ignore_errors=True)
    try:
        must(python, "-m", "venv", home)
        must(home + "/bin/pip", *PIP_INSTALL, *PIP_LOCKED, *artifact.get("pipOptions", []), "-r", lock_file)
    except RuntimeError as error:
        shutil.rmtree(home, ignore_errors=True)
        raise RuntimeError(f"{str(error).partition('.txt: ')[2] or error}; {PIP_FIX}") from None
    # A removed package leaves its compiled modules behind.
    if os.path.isdir(prefix) and not os.path.islink(prefix):
        shutil.rmtree(prefix)
    replace_link(home, prefix)
    commands = ["/usr/bin/" + name for name in artifact.get("commands", [])]
    for command in commands:
        replace_link(f"{prefix}/bin/{os.path.basename(command)}", command)
    for former in set(glob.glob(prefix + "@*")) - {home}:
        shutil.rmtree(former)
    names = [os.path.relpath(f"{folder}/{name}", home) for folder, _, files in os.walk(home) for name in files]
    return {"prefix": home, "files": ["bin/python3", prefix, *commands], "sizes": measure_files(home, names)}
