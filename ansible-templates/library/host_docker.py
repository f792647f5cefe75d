"""Reads which Docker a host has, or would get. Request and answer are in provider/host/dockerVersion.ts."""

import contextlib
import os
import re
import shutil
import tempfile
from typing import Any, Dict, List

from host_base import run
from host_install import refresh_lists
from host_simulate import draft_apt


def read_apt_policy(package: str) -> str:
    """With a fresh copy of the package lists, if possible: those of a new machine are old or missing."""
    with tempfile.TemporaryDirectory(prefix="pulumi-mesos-", dir="/var/tmp") as folder:
        os.chmod(folder, 0o711)
        with contextlib.suppress(OSError, RuntimeError):
            draft_apt({"sources": {}}, folder)
            refresh_lists()
        return str(run("env", "LC_ALL=C", "apt-cache", "-o", "APT::Cmd::Pattern-Only=true", "policy", package)[1])


def find_docker_candidates(package: str) -> List[str]:
    """The versions that the host's repositories offer for installation, without their epochs."""
    if shutil.which("apt-cache"):
        return re.findall(r"Candidate: (?:\d+:)?(\d+(?:\.\d+)+)", read_apt_policy(package))
    if shutil.which("dnf"):
        listed = run("dnf", "-q", "list", "--available", package)[1]
        return re.findall(r"\s(?:\d+:)?(\d+(?:\.\d+)+)\S*-", listed)
    return []


def read_docker(request: Dict[str, str]) -> Dict[str, Any]:
    """Client and daemon speak the API of the older one. The daemon need not run."""
    is_installed = shutil.which(request["program"]) is not None
    if is_installed:
        texts = [run(name, "--version")[1] for name in (request["program"], "dockerd") if shutil.which(name)]
        versions = re.findall(r"Docker version v?(\d+(?:\.\d+)+)", "".join(texts))
    else:
        versions = find_docker_candidates(request["package"]) if "package" in request else []
    states = run("systemctl", "is-active", "mesos-agent", "mesos-slave")[1] if shutil.which("systemctl") else ""
    return {
        "version": min(versions, key=lambda one: int(one.split(".")[0])) if versions else None,
        "isInstalled": is_installed,
        "isAgentRunning": "active" in states.split(),
    }
