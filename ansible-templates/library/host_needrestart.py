"""Keeps needrestart from restarting the site's units, and finds those that it would have restarted.

Ubuntu runs it after each upgrade of a library, on all members of a quorum at about the same time.
"""

import contextlib
import os
import re
from typing import Dict, Iterable, List

from host_base import ROOT_FILE, read_bytes, remove_files, write_file
from host_packages import package_manager

NEEDRESTART = "/etc/needrestart"
# A line of /proc/PID/maps. Java and others also map deleted files of their own, in temporary folders.
REPLACED_CODE = re.compile(r"^\S+ ..x. .* (/(?:usr|opt|s?bin|lib\w*)/.*) \(deleted\)$", re.M)


def exemption_path(unit: str) -> str:
    return f"{NEEDRESTART}/conf.d/pulumi-mesos-{unit}.conf"


def exemption_text(unit: str) -> bytes:
    """With `override_rc`, needrestart still lists the unit."""
    comment = "# Written by pulumi-mesos. `pulumi-mesos reboot --if-needed` restarts the site's hosts in turn."
    return ("%s\n$nrconf{override_rc}{qr'^%s$'} = 0;\n" % (comment, re.sub(r"(\W)", r"\\\1", unit))).encode()


def has_needrestart() -> bool:
    return os.path.exists(NEEDRESTART + "/needrestart.conf")


def list_unexempted(units: Iterable[str]) -> List[str]:
    services = [unit for unit in units if unit.endswith(".service")]
    return [unit for unit in services if read_bytes(exemption_path(unit)) != exemption_text(unit)]


def find_exemption_drift(units: Iterable[str]) -> List[str]:
    return [f"needrestart may restart {unit} out of turn" for unit in list_unexempted(units) if has_needrestart()]


def exempt_units(units: Iterable[str], changes: List[str]) -> None:
    """Also where apt may bring needrestart later."""
    if package_manager() != "apt" and not has_needrestart():
        return
    for unit in list_unexempted(units):
        write_file(exemption_path(unit), exemption_text(unit), ROOT_FILE)
        if has_needrestart():
            changes.append(f"unit {unit} exempted from needrestart")


def remove_exemptions(units: Iterable[str]) -> None:
    remove_files([exemption_path(unit) for unit in units], [])


def find_replaced_code(states: Dict[str, Dict[str, int]]) -> Dict[str, str]:
    """For each unit whose main process runs a program or library that was upgraded since, one such file."""
    found = {}
    for unit, state in states.items():
        # The process may have ended.
        with contextlib.suppress(OSError):
            match = REPLACED_CODE.search((read_bytes(f"/proc/{state['pid']}/maps") or b"").decode(errors="replace"))
            if match:
                found[unit] = match.group(1)
    return found
