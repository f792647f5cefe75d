"""What exported playbooks do in place of the plugin: compare a host with its plan, and wait for its health.

`request` is the `ExportedService` of cli/export/services.ts, with `contents` in base64 by path.
"""

import base64
import os
import re
import socket
import ssl
import sys
import time
from typing import Any, Dict, List, Optional

from host_base import read_bytes, sha256
from host_install import fetch_key, install_packages
from host_needrestart import find_exemption_drift
from host_packages import list_missing_packages
from host_state import converge, inspect
from host_units import settled_state, unit_states

Json = Dict[str, Any]
PROBE_SEC = 3


def ask_server(probe: Json, uses_tls: bool) -> bool:
    with socket.create_connection((probe["address"], probe["port"]), PROBE_SEC) as plain:
        if "question" not in probe:
            return True
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        # The question is no secret, and the server is on this host.
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with context.wrap_socket(plain) if uses_tls else plain as stream:
            stream.sendall(probe["question"].encode())
            return any(re.match(probe["answer"].encode(), line) for line in stream.makefile("rb"))


def is_serving(probe: Optional[Json]) -> bool:
    """A service without a port always serves."""
    if probe is None:
        return True
    for uses_tls in (False, True):
        try:
            if ask_server(probe, uses_tls):
                return True
        except OSError:
            continue
    return False


def complete_request(request: Json) -> Json:
    """Adds the digests. A file whose content was not exported keeps the one that it has."""
    for path, want in request["files"].items():
        if path not in request["contents"]:
            data = read_bytes(path)
            if data is None:
                sys.exit(
                    f"{path} is missing, and not in the export: for a secret, export again with --vault-password-file; "
                    "for a program, export again with the version of pulumi-mesos that ran the last up"
                )
            request["contents"][path] = base64.b64encode(data).decode()
        want["sha256"] = sha256(base64.b64decode(request["contents"][path]))
    return request


def find_differences(request: Json) -> Json:
    seen = inspect(complete_request(request))
    files, units = request["files"], request["units"]
    states = {name: seen["units"].get(name, {}) for name in units}
    written = [path for path in files if (seen["files"][path] or {}).get("sha256") != files[path]["sha256"]]
    artifacts = [artifact for artifact in request["artifacts"] if artifact["sha256"] not in seen["artifacts"]]
    software = [package["name"] for package in list_missing_packages(request["packages"])]
    software += [os.path.basename(artifact["source"]) for artifact in artifacts] + ["Node.js"] * seen["lacksNode"]
    stale = [name for name in units if states[name].get("stale") or states[name].get("active") != units[name]["active"]]
    differences = [
        *software,
        *(user["name"] for user in request["users"] if user["name"] not in seen["users"]),
        *(path for path, want in request["directories"].items() if seen["directories"].get(path) != want),
        *(path for path in files if seen["files"][path] != files[path]),
        *(name for name in units if name in stale or states[name].get("enabled") != units[name]["enabled"]),
        *seen["rivals"],
        *(["docker.service"] if seen["dockerFault"] else []),
        *find_exemption_drift(units),
    ]
    if "volume" in seen and seen["volume"]["state"] != "mounted":
        differences.append(request["volume"]["mount"])
    return {
        "differences": differences,
        "restarts": bool(software or stale) or any(set(unit["restartOn"]) & set(written) for unit in units.values()),
        "serving": is_serving(request.get("health")),
        "written": written,
        "crashing": [name for name in units if states[name].get("crashLoop")],
        "artifacts": artifacts,
        "lacksNode": seen["lacksNode"],
        "nodejs": request["nodejs"].get(seen["architecture"]),
        "otherMembers": request["otherMembers"],
        "othersNeeded": request["othersNeeded"],
    }


def prepare_repair(request: Json) -> List[str]:
    changes = []
    packages = list_missing_packages(request["packages"])
    key = request.get("repositoryKey")
    if key and (packages or not os.path.exists(key["path"])):
        changes += fetch_key(key)
    tools = [package for package in packages if package["name"] == "xfsprogs"]
    if tools:
        changes += install_packages(tools)
    changes += converge(complete_request(request), "files")
    if packages:
        changes += install_packages(packages)
    return changes


def finish_repair(request: Json, written: List[str], crashing: List[str]) -> List[str]:
    changes: List[str] = converge({**complete_request(request), "written": written, "crashing": crashing}, "units")
    units = [name for name, unit in request["units"].items() if unit["active"]]
    deadline = time.monotonic() + request["healthTimeoutSec"]
    while units and not is_serving(request.get("health")):
        if time.monotonic() > deadline:
            raise RuntimeError(f"no answer after {request['healthTimeoutSec']} s; see journalctl -u {units[0]}")
        time.sleep(0.5)
    for name, state in unit_states(units).items():
        settled = settled_state(name, state)
        if not settled["active"]:
            raise RuntimeError(f"{name} is {settled['state']}; see journalctl -u {name}")
    return changes
