"""The restic repositories of one entry of `backup.data`. Python 3.6.

Each host writes to its own, STORE/restic/CLUSTER/NAME/HOST, so that none waits for another's lock. They share one
password, which lies beside the snapshots, encrypted with age.
"""

import configparser
import hashlib
import json
import os
import re
import subprocess
import urllib.parse
from typing import Any, Dict, List, Optional

from mesos_stores import StoreError, open_store

Json = Dict[str, Any]

CACHE = "/var/cache/pulumi-mesos/restic"
# The snapshot was stored, but lacks files that could not be read.
INCOMPLETE = 3


def set_location(settings: Json) -> str:
    return f"{settings['to'].rstrip('/')}/restic/{settings['cluster']}/{settings['name']}"


def list_names(settings: Json, location: str) -> List[str]:
    return sorted(name for name in open_store(dict(settings, to=location)).names() if not name.startswith("."))


def summarize(text: str) -> str:
    """The first line names the cause. Others repeat it for each retry, or are a stack trace."""
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    return " | ".join(lines[:1] + [line for line in lines[1:] if line.startswith("Fatal")][:1])[:600]


class Repository:
    def __init__(self, settings: Json, host: str) -> None:
        self.settings = settings
        self.location = f"{set_location(settings)}/{host}"
        self.environment = dict(os.environ, RESTIC_PASSWORD_FILE=settings["passwordFile"], RESTIC_CACHE_DIR=CACHE)
        url = urllib.parse.urlsplit(self.location)
        if url.scheme == "ssh":
            program, *options = open_store(settings).ssh
            command = " ".join([program, "-o", "ServerAliveInterval=30", *options, "-s", "sftp"])
            self.options = ["-r", f"sftp:{url.hostname}:{url.path}", "-o", f"sftp.command={command}"]
        elif url.scheme == "s3":
            s3 = settings["s3"]
            key = configparser.ConfigParser(interpolation=None)
            key.read(s3["keyFile"], encoding="utf8")
            self.environment.update({name.upper(): value for name, value in key["default"].items()})
            self.environment["AWS_DEFAULT_REGION"] = s3["region"]
            self.options = ["-r", f"s3:{s3['endpoint']}/{url.hostname}{url.path}"]
        else:
            self.options = ["-r", self.location]

    def attempt(self, *arguments: str, cwd: Optional[str] = None) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(
            ["restic", *self.options, *arguments],
            cwd=cwd,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            encoding="utf8",
            errors="replace",
            check=False,
        )

    def explain(self, action: str, errors: str) -> Exception:
        reason = summarize(errors)
        if "wrong password" in errors:
            secret = f"backup-data-{self.settings['name']}"
            reason = f"it has another password; decrypt its password-*/password.age, and set it as the secret {secret}"
        elif "SSH_FX_FAILURE" in errors:
            reason += "; the store may be full"
        error: Exception = StoreError(f"{self.location}: restic {action}: {reason}")
        return error

    def run(self, action: str, *arguments: str) -> str:
        result = self.attempt(action, *arguments)
        if result.returncode != 0:
            raise self.explain(action, result.stderr or f"exit status {result.returncode}")
        return result.stdout

    def prepare(self) -> None:
        """Creates the repository, or removes the locks of a run that was killed."""
        present = list_names(self.settings, self.location)
        self.run("unlock" if "config" in present else "init")
        recipients = self.settings["recipients"]
        folder = "password-" + hashlib.sha256(json.dumps(recipients).encode()).hexdigest()[:12]
        if folder not in present:
            command = ["age", *(word for key in recipients for word in ("-r", key)), self.settings["passwordFile"]]
            store = open_store(dict(self.settings, to=self.location))
            store.publish(folder, {"password.age": subprocess.check_output(command)})
            for former in present:
                if former.startswith("password-"):
                    store.remove(former)

    def save(self, path: str, source: str, tags: List[str]) -> str:
        """Returns the snapshot's id. `source` takes the place of the host's name, by which restic groups snapshots."""
        root = re.sub(r"([][*?\\])", r"\\\1", path)
        excluded = [f"--exclude={root}/{pattern}" for pattern in self.settings["exclude"]]
        options = ["--json", "--quiet", "--one-file-system", f"--host={source}", *(f"--tag={tag}" for tag in tags)]
        # With ".", the snapshot has no parent directories, and can be restored to any path.
        result = self.attempt("backup", *options, *excluded, ".", cwd=path)
        found = re.search(r'"snapshot_id":"(\w+)"', result.stdout)
        if found is None or result.returncode not in (0, INCOMPLETE):
            raise self.explain("backup", result.stderr or f"exit status {result.returncode}")
        reports = [json.loads(line) for line in result.stderr.splitlines() if line.startswith("{")]
        # A running app may delete a file between the listing and the reading.
        unread = [one["item"] for one in reports if "item" in one and os.path.lexists(os.path.join(path, one["item"]))]
        if result.returncode == INCOMPLETE and (unread or not reports):
            self.run("forget", found.group(1))
            raise ValueError(f"cannot read {', '.join(unread[:3]) or path}, so the snapshot was discarded")
        return found.group(1)[:8]

    def remove_expired(self, source: str) -> None:
        keep, monthly = self.settings["keep"], self.settings["keepMonthly"]
        policy = [f"--keep-last={keep}", f"--keep-daily={keep}", f"--keep-monthly={monthly}"]
        self.run("forget", f"--host={source}", "--group-by=host", *policy, "--prune", "--quiet")

    def list_snapshots(self) -> List[Json]:
        # Its creation may have been interrupted.
        if "config" not in list_names(self.settings, self.location):
            return []
        return json.loads(self.run("snapshots", "--no-lock", "--json")) or []

    def restore(self, snapshot: str, target: str) -> None:
        """Writes nothing to the store, which may be full, or that of another site."""
        self.run("restore", "--no-lock", "--quiet", f"--target={target}", snapshot)
