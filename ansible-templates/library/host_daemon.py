"""Docker's daemon, which an agent needs but does not own. It is started, and never restarted: that would end its tasks.

`docker` is the agent's client and socket, as `readDockerAccess` of provider/host/dockerDaemon.ts returns them.
"""

import shutil
import subprocess
from typing import Dict, List, Optional

from host_base import run

DOCKER_ANSWER_SEC = 20


def find_docker_fault(docker: Optional[Dict[str, str]]) -> Optional[str]:
    """Why the daemon does not answer the agent's client. None if it does, or if there is no client to ask with."""
    if not docker or shutil.which(docker["program"]) is None:
        return None
    command = [docker["program"], "-H", "unix://" + docker["socket"], "version"]
    try:
        done = subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            timeout=DOCKER_ANSWER_SEC,
            check=False,
        )
    except subprocess.TimeoutExpired:
        return f"no answer on {docker['socket']} within {DOCKER_ANSWER_SEC} s"
    if done.returncode == 0:
        return None
    lines = done.stderr.decode(errors="replace").strip().splitlines()
    return lines[-1][:300] if lines else f"its client ended with the exit status {done.returncode}"


def start_docker(docker: Optional[Dict[str, str]], changes: List[str]) -> None:
    if find_docker_fault(docker) is None:
        return
    # After several crashes, systemd refuses to start it.
    run("systemctl", "reset-failed", "docker.service", "docker.socket")
    refusal = run("systemctl", "start", "docker.service")[2]
    fault = find_docker_fault(docker)
    if fault is not None:
        raise RuntimeError(
            f"Docker is down, and starting it did not help: {refusal or fault}; see journalctl -u docker"
        )
    changes.append("unit docker.service started")
