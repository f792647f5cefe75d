"""The host's part of `pulumi-mesos reboot`. Each host records its progress, so that any machine can resume a run."""

import json
import os
import shutil
import time
from typing import Any, Dict, List, Optional

from host_base import ROOT_FILE, STATE, must, read_bytes, remove_files, run, write_file
from host_holds import apply_holds
from host_needrestart import find_replaced_code
from host_packages import package_versions
from host_units import config_digest, read_stamp, stamp_path, unit_states

# It ends with the boot.
BOOT_FLAG = "/run/pulumi-mesos-reboot"
REBOOT_REQUIRED = "/run/reboot-required"
# An older record is from another patch day.
RESUME_SEC = 24 * 3600

Json = Dict[str, Any]


def progress_path() -> str:
    return "%s/reboot.json" % STATE


def read_progress(run_id: str) -> Optional[Json]:
    """None before the run has begun."""
    record: Json = json.loads(read_bytes(progress_path()) or b"{}")
    return record if record.get("run") == run_id and time.time() - record["time"] < RESUME_SEC else None


def write_phase(run_id: str, phase: str) -> None:
    os.makedirs(STATE, exist_ok=True)
    write_file(progress_path(), json.dumps({"run": run_id, "phase": phase, "time": time.time()}).encode(), ROOT_FILE)


def unit_digests(requests: List[Json]) -> Dict[str, str]:
    return {
        name: config_digest(request, unit, package_versions(request["packages"]))
        for request in requests
        for name, unit in request["units"].items()
        if unit["active"]
    }


def begin_reboot(run_id: str, requests: List[Json]) -> None:
    for request in requests:
        apply_holds(request, [])
    write_phase(run_id, "begun")


def find_reboot_reason(requests: List[Json]) -> Optional[str]:
    if os.path.exists(REBOOT_REQUIRED):
        return "%s exists" % REBOOT_REQUIRED
    # The plugin's exit status is 1 for "yes", and so is dnf's if the plugin is missing.
    if shutil.which("dnf") and "Reboot is required" in run("env", "LC_ALL=C", "dnf", "needs-restarting", "-r")[1]:
        return "dnf needs-restarting says so"
    # Debian creates the file only if unattended-upgrades is installed.
    kernels = [name for name in (os.listdir("/boot") if os.path.isdir("/boot") else []) if name.startswith("vmlinuz-")]
    with open("/proc/uptime") as uptime:
        booted = time.time() - float(uptime.read().split()[0])
    if any(os.stat("/boot/" + name).st_ctime > booted for name in kernels if name != "vmlinuz-" + os.uname().release):
        return "a kernel was installed since the boot"
    digests = unit_digests(requests)
    replaced = find_replaced_code(unit_states(list(digests)))
    stale = [name for name, digest in digests.items() if read_stamp(name) != digest or name in replaced]
    return "newer packages or files for %s" % ", ".join(stale) if stale else None


def start_reboot(run_id: str) -> None:
    """A moment later, so that this program can answer first."""
    write_file(BOOT_FLAG, b"", ROOT_FILE)
    write_phase(run_id, "rebooting")
    must("systemd-run", "--quiet", "--on-active=1", "--timer-property=AccuracySec=100ms", "systemctl", "reboot")


def has_rebooted() -> bool:
    return not os.path.exists(BOOT_FLAG)


def record_restarts(requests: List[Json]) -> None:
    """The boot has started the units with their upgraded packages, so the next `up` need not restart them."""
    for name, digest in unit_digests(requests).items():
        write_file(stamp_path(name), digest.encode(), ROOT_FILE)


def forget_progress() -> None:
    remove_files([progress_path()], [])
