"""Keeps a host that was given up, and has come back, away from the backups of its successors. Python 3.6.

Each host leaves a claim in the store: a folder HOST@TIME, with the time at which its settings were deployed and the
hosts that they name. A later claim shuts a host out if it has the same name, or does not name that host.
"""

import json
import os
import re
import time
from typing import Any, Dict, List, NamedTuple

from mesos_stores import MANIFEST, StoreError, open_store

# A claim from further in the future is that of a host whose clock was wrong. It would shut out all others until then.
MAX_SKEW_SEC = 86400


class Deployment(NamedTuple):
    """What a claim's name says. The time is in seconds since 1970."""

    time: int
    host: str


def list_deployments(store: Any) -> List[Deployment]:
    """The oldest first."""
    matches = [re.fullmatch(r"([^.].*)@(\d+)", name) for name in store.list()]
    return sorted(Deployment(int(match.group(2)), match.group(1)) for match in matches if match)


def read_hosts(store: Any, deployment: Deployment) -> List[str]:
    return list(json.loads(store.read(f"{deployment.host}@{deployment.time}", MANIFEST))["hosts"])


def require_current(settings: Dict[str, Any], location: str) -> None:
    """Raises StoreError if the site has moved on without this host."""
    store = open_store(dict(settings, to=location))
    host, deployed = settings["host"], int(os.stat(settings["file"]).st_mtime)
    later = [one for one in list_deployments(store) if deployed < one.time < time.time() + MAX_SKEW_SEC]
    has_namesake = any(one.host == host for one in later)
    if has_namesake or (later and host not in read_hosts(store, later[-1])):
        raise StoreError(
            f"the site has since been deployed on other hosts, so {host} no longer writes to the site's backups; "
            f"if this host is the current one, run: touch {settings['file']}"
        )


def claim_store(settings: Dict[str, Any], location: str) -> None:
    require_current(settings, location)
    store = open_store(dict(settings, to=location))
    folder = f"{settings['host']}@{int(os.stat(settings['file']).st_mtime)}"
    if folder not in store.list():
        store.publish(folder, {MANIFEST: json.dumps({"hosts": settings["hosts"]}).encode()})
