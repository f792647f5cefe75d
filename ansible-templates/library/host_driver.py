"""Installs the HTTP scheduler driver for Marathon or Metronome, if the host's Mesos has no Java bindings.

`driver` is the `DriverRequest` of provider/host/schedulerDriver.ts.
"""

import base64
import mmap
import os
from typing import Any, Dict, List

from host_base import ROOT_FILE, file_state, must, remove_files, write_file
from host_units import stamp_path

JNI_SYMBOL = b"Java_org_apache_mesos_MesosSchedulerDriver_initialize"


def has_bindings(library: str) -> bool:
    try:
        with open(library, "rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content:
            return content.find(JNI_SYMBOL) >= 0
    except (OSError, ValueError):  # It is missing or empty.
        return False


def needs_driver(driver: Dict[str, Any]) -> bool:
    if driver["choice"] == "auto":
        return not any(map(has_bindings, driver["libraries"]))
    return bool(driver["choice"] == "http")


def differing_driver_files(driver: Dict[str, Any]) -> List[str]:
    return [path for path, digest in driver["files"].items() if file_state(path)[0] != {"sha256": digest, **ROOT_FILE}]


def is_driver_outdated(driver: Dict[str, Any]) -> bool:
    """A service that runs without ever having had the driver does not need it, and is not restarted for it."""
    is_expected = driver["choice"] == "http" or any(map(os.path.exists, driver["files"]))
    return is_expected and bool(differing_driver_files(driver))


def apply_driver(driver: Dict[str, Any], contents: Dict[str, str], changes: List[str]) -> None:
    """Runs after the packages are installed, one of which may be Mesos, and before the unit starts."""
    if is_driver_outdated(driver):
        # A unit without its stamp is restarted, by the next run if this one is interrupted.
        remove_files([stamp_path(driver["unit"])], [])
    if needs_driver(driver):
        changed = differing_driver_files(driver)
        for path in changed:
            write_file(path, base64.b64decode(contents[path]), ROOT_FILE)
            changes.append(f"file {path}")
    else:
        changed = remove_files(driver["files"], changes)
    if changed:
        must("systemctl", "daemon-reload")
