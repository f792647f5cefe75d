"""Keeps services from acting on old state during a restore. Standard library of Python 3.6 only.

A hold is on disk, so that it outlasts an interrupted restore and a reboot.
"""

import contextlib
import os
import subprocess
from typing import Any, Dict

from mesos_mounts import write_file

HOLDS = "/var/lib/pulumi-mesos-holds"
UNIT_FOLDER = "/etc/systemd/system"
NOTE = "# Written by `pulumi-mesos restore`. Run it again to finish the restore, which removes this file.\n"

Settings = Dict[str, Any]


def hold_path(unit: str) -> str:
    return os.path.join(HOLDS, unit)


def drop_in_path(unit: str) -> str:
    return os.path.join(UNIT_FOLDER, unit + ".d", "pulumi-mesos-restore.conf")


def write_noted(path: str, text: str) -> None:
    write_file(path, NOTE + text)
    # Whatever the umask: a name server looks for its hold as another user.
    os.chmod(os.path.dirname(path), 0o755)


def control(verb: str, unit: str) -> None:
    """Does nothing if the unit is not installed. A systemd that does not answer is an error."""
    if b"not-found" not in subprocess.check_output(["systemctl", "show", "-p", "LoadState", unit]):
        subprocess.run(["systemctl", verb, unit], check=True)


def is_held(settings: Settings) -> bool:
    return os.path.exists(hold_path(settings["unit"]))


def hold(settings: Settings) -> None:
    """The modes are described in operations/restore/catchUp/holds.ts."""
    unit, mode = settings["unit"], settings["mode"]
    path = hold_path(unit)
    write_noted(path, "".join(f"{name}={value}\n" for name, value in settings.get("variables", {}).items()))
    if mode == "frozen":
        return
    rules = {"detached": f"[Service]\nEnvironmentFile={path}\n", "stopped": f"[Unit]\nConditionPathExists=!{path}\n"}
    write_noted(drop_in_path(unit), rules[mode])
    subprocess.run(["systemctl", "daemon-reload"], check=True)
    control("stop", unit)


def release(settings: Settings) -> None:
    unit = settings["unit"]
    if settings["mode"] != "frozen":
        with contextlib.suppress(FileNotFoundError):
            os.remove(drop_in_path(unit))
        # The folder stays if it has other drop-ins.
        with contextlib.suppress(OSError):
            os.rmdir(os.path.dirname(drop_in_path(unit)))
        subprocess.run(["systemctl", "daemon-reload"], check=True)
        control("restart", unit)
    with contextlib.suppress(FileNotFoundError):
        os.remove(hold_path(unit))
