"""Reads apt's configuration and answers."""

import re
import shlex
from typing import List, Optional

from host_base import run


def apt_setting(*names: str) -> str:
    """The first of these that is set. A name that ends in /f or /d gives the whole path of a file or directory."""
    arguments = [word for name in names for word in ("value", name)]
    values = [word.partition("=")[2] for word in shlex.split(run("apt-config", "shell", *arguments)[1])]
    return next(filter(None, values), "")


def apt_proxy(host: str) -> Optional[str]:
    """The HTTP proxy with which apt would reach a host over HTTPS: see apt-transport-https(1)."""
    names = [f"Acquire::{scheme}::Proxy{suffix}" for suffix in ("::" + host, "") for scheme in ("https", "http")]
    proxy = apt_setting(*names)
    return proxy if proxy.startswith("http") else None


def list_removals(simulation: str) -> List[str]:
    return sorted(set(re.findall(r"^(?:Remv|Purg) ([^\s:]+)", simulation, re.M)))


def explain_apt_failure(out: str, err: str) -> str:
    """apt names the packages in its output, and only sums up in its error output."""
    details = re.findall(r"^The following (?:packages (?:have unmet|will be REMOVED)|held).*(?:\n .*)*", out, re.M)
    return "\n".join([*details, err or out.strip()])[-1500:]
