"""The restic repositories of one entry of `backup.data`. Python 3.6.

Each host writes to its own, STORE/restic/CLUSTER/NAME/HOST, so that none waits for another's lock. They share one
password, which lies beside the snapshots, encrypted with age.
"""

import configparser
import contextlib
import functools
import hashlib
import json
import os
import re
import subprocess
import urllib.parse
from typing import Any, Dict, List, Optional, Sequence, Tuple

from mesos_copies import write_sparse
from mesos_ssh import PROGRAM
from mesos_stores import StoreError, is_full, open_store, use_proxies_of_timers

Json = Dict[str, Any]

CACHE = "/var/cache/pulumi-mesos/restic"
# The snapshot was stored, but lacks files that could not be read.
INCOMPLETE = 3
# In a full store, these folders of a repository make room for a claim, or for the lock and the index of a pruning.
RESERVES = [f"reserve-{number}" for number in range(4)]
RESERVE_BYTES = 1 << 18
UPGRADE = "install restic 0.14 or newer on this host, for example in /usr/local/bin"


@functools.lru_cache(maxsize=1)
def read_version() -> Tuple[int, ...]:
    """The differences between versions are those of restic's CHANGELOG.md."""
    found = re.search(r"restic v?(\d+)\.(\d+)\.(\d+)", subprocess.check_output(["restic", "version"]).decode())
    if found is None:
        raise ValueError(f"restic does not report its version; {UPGRADE}")
    version = tuple(map(int, found.groups()))
    if version < (0, 10):
        raise ValueError(f"{found.group(0)} reports success for incomplete snapshots; {UPGRADE}")
    return version


def escape_pattern(path: str) -> str:
    return re.sub(r"([][*?\\])", r"\\\1", path)


def set_location(settings: Json) -> str:
    return f"{settings['to'].rstrip('/')}/restic/{settings['cluster']}/{settings['name']}"


def hosts_location(settings: Json) -> str:
    return f"{set_location(settings)}/.hosts"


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
        self.version = read_version()
        url = urllib.parse.urlsplit(self.location)
        if url.scheme == "s3":
            use_proxies_of_timers()
        self.environment = dict(os.environ, RESTIC_PASSWORD_FILE=settings["passwordFile"], RESTIC_CACHE_DIR=CACHE)
        if url.scheme == "ssh":
            command = " ".join([PROGRAM, "-o", "ServerAliveInterval=30", *open_store(settings).login, "-s", "sftp"])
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
            reason = (
                "the repository has a different password; "
                f"decrypt its password-*/password.age, and set it as the secret {secret}"
            )
        elif "unsupported repository version" in errors:
            reason = f"the repository was created by a newer restic; {UPGRADE}"
        elif is_full(errors):
            reason = next(line for line in errors.splitlines() if is_full(line)).strip()[-600:]
            if "SSH_FX_FAILURE" in reason:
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
        if "config" in present:
            self.run("unlock")
        else:
            # Ubuntu 22.04's restic cannot read the second format.
            self.run("init", *(["--repository-version=1"] if self.version >= (0, 14) else []))
        self.hold_reserves(present)
        recipients = self.settings["recipients"]
        folder = "password-" + hashlib.sha256(json.dumps(recipients).encode()).hexdigest()[:12]
        if folder not in present:
            command = ["age", *(word for key in recipients for word in ("-r", key)), self.settings["passwordFile"]]
            store = open_store(dict(self.settings, to=self.location))
            store.publish(folder, {"password.age": subprocess.check_output(command)})
            for former in present:
                if former.startswith("password-"):
                    store.remove(former)

    def save(self, path: str, source: str, tags: List[str], mount_points: Sequence[str] = ()) -> str:
        """Returns the snapshot's id. `source` takes the place of the host's name, by which restic groups snapshots."""
        excluded = [f"--exclude={escape_pattern(path)}/{pattern}" for pattern in self.settings["exclude"]]
        # --one-file-system would skip all files on an overlay, where files and folders report different devices.
        excluded += [f"--exclude={escape_pattern(point)}/*" for point in mount_points]
        options = ["--json", "--quiet", f"--host={source}", *(f"--tag={tag}" for tag in tags)]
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

    def hold_reserves(self, present: Sequence[str] = ()) -> None:
        store = open_store(dict(self.settings, to=self.location))
        for name in RESERVES:
            if name not in present:
                store.publish(name, {"filler": os.urandom(RESERVE_BYTES)})

    def release_reserves(self, count: int) -> bool:
        """Returns whether there were any."""
        store = open_store(dict(self.settings, to=self.location))
        names = [name for name in store.names() if name in RESERVES][:count]
        for name in names:
            store.remove(name)
        return bool(names)

    def forget(self, sources: List[str], kept_tags: Sequence[str], *options: str) -> str:
        """The newest snapshot of each always stays. If the clock has gone back, only its tag tells restic so."""
        keep, monthly = self.settings["keep"], self.settings["keepMonthly"]
        policy = [f"--keep-last={keep}", f"--keep-daily={keep}", f"--keep-monthly={monthly}"]
        policy += [f"--keep-tag={tag}" for tag in kept_tags]
        return self.run("forget", *(f"--host={source}" for source in sources), "--group-by=host", *policy, *options)

    def remove_expired(self, sources: List[str], kept_tags: Sequence[str] = ()) -> None:
        self.forget(sources, kept_tags, "--prune", "--quiet")

    def free_space(self, sources: List[str], kept_tags: Sequence[str] = ()) -> bool:
        """Removes expired snapshots, and what failed runs have left. Returns whether a snapshot has expired."""
        if "config" not in list_names(self.settings, self.location):
            return False
        self.release_reserves(len(RESERVES))
        try:
            self.run("unlock")
            has_expired = '"remove":[{' in self.forget(sources, kept_tags, "--json")
            if self.version >= (0, 12):
                # First only the packs that are wholly unused, which takes no room.
                self.run("prune", "--quiet", "--max-repack-size=1")
            if has_expired or self.version < (0, 12):
                self.attempt("prune", "--quiet")
        finally:
            with contextlib.suppress(StoreError, OSError):
                self.hold_reserves()
        return has_expired

    def check(self, share: str) -> str:
        """Checks the structure, and reads a share of the data such as "3/30". Returns the fault, or ""."""
        # Before 0.13, the check ignores the variable and caches in /tmp, which may be in memory.
        result = self.attempt("check", "--quiet", f"--cache-dir={CACHE}", f"--read-data-subset={share}")
        if result.returncode == 0:
            return ""
        error = self.explain("check", result.stderr or f"exit status {result.returncode}")
        # The check has not begun, as in a full store.
        if "unable to create lock" in result.stderr:
            raise error
        return str(error)

    def measure(self, snapshot: str) -> int:
        """Bytes of its files."""
        return int(json.loads(self.run("stats", "--no-lock", "--json", snapshot).splitlines()[-1])["total_size"])

    def list_snapshots(self) -> List[Json]:
        # Its creation may have been interrupted.
        if "config" not in list_names(self.settings, self.location):
            return []
        return json.loads(self.run("snapshots", "--no-lock", "--json")) or []

    def find_damaged(self, snapshot: str, target: str, errors: str) -> List[str]:
        """The paths that a restore complains of. Both a path and the reason after it may contain a colon."""
        lines = re.findall(r"^ignoring error for (.*)", errors, re.M)
        known = set(self.attempt("ls", "--no-lock", snapshot).stdout.split("\n") if lines else [])
        paths = set()
        for line in lines:
            starts = [line[: found.start()].replace(target, "", 1) for found in re.finditer(": |$", line)]
            paths.add(next((path for path in reversed(starts) if path in known), starts[0]).lstrip("/"))
        return sorted(paths)

    def restore_sparse(self, snapshot: str, target: str, name: str) -> bool:
        """Before 0.15, restic fills the holes of a file, which may then outgrow its disk. Returns False if damaged."""
        path = f"{target}/{name}"
        folder = os.path.dirname(path)
        lines = self.run("ls", "--no-lock", "--json", snapshot, f"/{name}").split("\n")
        nodes = [json.loads(line) for line in lines if line.startswith("{")]
        node = next((one for one in nodes if one.get("path") == f"/{name}"), None)
        # The app may have deleted it while the snapshot was made.
        if node is None:
            return True
        if node["type"] != "file" or not os.path.isdir(folder):
            return False
        before = os.stat(folder)
        command = ["restic", *self.options, "dump", "--no-lock", "--quiet", snapshot, f"/{name}"]
        dump = subprocess.Popen(command, env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        with dump, open(path, "xb") as out:
            write_sparse(dump.stdout, out)
        os.chown(path, node["uid"], node["gid"])
        os.chmod(path, node.get("mode", 0) & 0o777)
        subprocess.run(["touch", "-d", node["mtime"], path], check=True)
        os.utime(folder, ns=(before.st_atime_ns, before.st_mtime_ns))
        return dump.returncode == 0

    def restore(self, snapshot: str, target: str, sparse: Sequence[str] = ()) -> List[str]:
        """Returns the paths that it could not restore. Writes nothing to the store, which may be full or another's."""
        separate = [name for name in sparse if self.version < (0, 15) and name.isprintable()]
        options = [f"--exclude=/{escape_pattern(name)}" for name in separate]
        if self.version >= (0, 15):
            options.append("--sparse")
        # These versions leave incomplete files, and report success.
        if self.version < (0, 12, 1):
            options.append("--verify")
        os.makedirs(target, 0o700, exist_ok=True)
        result = self.attempt("restore", "--no-lock", "--quiet", f"--target={target}", *options, snapshot)
        damaged = self.find_damaged(snapshot, target, result.stderr)
        has_finished = result.returncode == 0 or (damaged and re.search(r"There were \d+ errors", result.stderr))
        # "" is the directory itself.
        if not has_finished or "" in damaged or is_full(result.stderr):
            raise self.explain("restore", result.stderr or f"exit status {result.returncode}")
        return damaged + [name for name in separate if not self.restore_sparse(snapshot, target, name)]
