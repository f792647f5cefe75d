"""Changes where aliBuild (1.17.48, build.py) gets sources, and makes variables part of the packages' hashes.

A recipe's `source` is part of its hash, so it stays as it is: plain aliBuild must arrive at the same hashes. The build
program, which listens at a socket, decides which copy stands for it.
"""

import json
import os
import re
import socket
import sys
from argparse import Namespace
from collections import OrderedDict
from typing import Any, Dict, List

from alibuild_helpers import build
from alibuild_helpers.git import git
from alibuild_helpers.utilities import short_commit_hash

Spec = Dict[str, Any]


def ask(path: str, request: Dict[str, Any]) -> Any:
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(path)
        connection.sendall(json.dumps(request).encode() + b"\n")
        answer = json.load(connection.makefile(encoding="utf-8"))
    if "error" in answer:
        sys.exit("ERROR: " + answer["error"])
    return answer["result"]


def hash_variables(defaults: Spec, assignments: List[str]) -> None:
    """Adds the variables of `-e` to the defaults, on which every package depends.

    Everything in `env` is exported to the users of a package too, which would be wrong for a builder's PATH. So only
    variables that the defaults already set go there, and the others to `track_env`.
    """
    for name, value in sorted(dict(assignment.partition("=")[::2] for assignment in assignments).items()):
        if name in defaults.get("env", {}):
            # aliBuild puts the value between double quotes.
            defaults["env"][name] = re.sub(r'[\\"$`]', r"\\\g<0>", value)
        else:
            defaults.setdefault("track_env", OrderedDict())[name] = value


def replace_tag(spec: Spec, tag: str) -> None:
    # A fixed version would be that of the recipe's own tag.
    if tag != str(spec["tag"]) and not re.search(r"%\((tag|tag_basename|commit_hash|short_hash)\)", spec["version"]):
        spec["version"] = "%(tag_basename)s"
    spec["tag"] = tag


def install(socket_path: str) -> None:
    if not hasattr(build, "checkout_sources") or not hasattr(build, "update_git_repos"):
        sys.exit("ERROR: this version of aliBuild is not supported: install 1.17.48")
    checkout_sources = build.checkout_sources

    def read_refs(args: Namespace, specs: Dict[str, Spec], _order: List[str]) -> None:
        if "defaults-release" in specs:
            hash_variables(specs["defaults-release"], args.environment)
        sources = {name: spec["source"] for name, spec in specs.items() if "source" in spec}
        for name, source in ask(socket_path, {"sources": sources}).items():
            specs[name]["scm_refs"] = specs[name]["scm"].parseRefs(source["refs"])
            if "tag" in source:
                replace_tag(specs[name], source["tag"])

    def checkout_copy(spec: Spec, work_dir: str, *rest: Any) -> None:
        if "source" not in spec:
            checkout_sources(spec, work_dir, *rest)
            return
        copy = ask(socket_path, {"copy": spec["package"]})
        checkout_sources({**spec, "source": "file://" + copy, "reference": copy}, work_dir, *rest)
        folder = os.path.join(work_dir, "SOURCES", spec["package"], spec["version"], short_commit_hash(spec))
        if spec["commit_hash"] != spec["tag"]:
            # The branch may have moved since the hash was computed.
            git(("reset", "--hard", spec["commit_hash"]), directory=folder)
        # Submodules may have URLs that are relative to it.
        git(("remote", "set-url", "origin", spec["source"]), directory=folder)

    build.update_git_repos = read_refs
    build.checkout_sources = checkout_copy
