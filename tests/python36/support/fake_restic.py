"""restic 0.16 for a repository in a folder, and age. test_restic.py runs on both these and the real ones.

A repository has restic's folders. A snapshot is a file of JSON, and `data` has the contents of files by their digests.
"""

import glob
import hashlib
import json
import os
import stat
import time
from pathlib import Path
from typing import Any, Dict, Iterator, List, Set

from fake_commands import Answer, Call, Commands

Json = Dict[str, Any]
LOCKING = ("backup", "check", "forget", "prune")


def digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def fatal(reason: str) -> Answer:
    return Answer(code=1, err=f"Fatal: {reason}\n")


def write_whole(path: Path, content: bytes) -> None:
    try:
        path.write_bytes(content)
    except OSError:
        if path.exists():
            path.unlink()
        raise


def add_snapshot(repository: Path, hostname: str, tags: List[str], nodes: Json) -> str:
    number = len(os.listdir(repository / "snapshots"))
    text = json.dumps({"hostname": hostname, "tags": tags or None, "time": [time.time(), number], "nodes": nodes})
    name = digest(os.fsencode(repository) + text.encode())
    write_whole(repository / "snapshots" / name, text.encode())
    return name


def create_repository(repository: Path, password: str) -> None:
    for name in ("data", "locks", "snapshots"):
        (repository / name).mkdir(parents=True, exist_ok=True)
    write_whole(repository / "config", password.strip().encode())


class Invocation:
    def __init__(self, call: Call) -> None:
        _, location, self.action, *words = call.args
        self.root = Path(location)
        self.cwd = call.cwd or "."
        self.password = Path(call.env["RESTIC_PASSWORD_FILE"]).read_text().strip()
        self.flags = [word for word in words if word.startswith("--")]
        self.words = [word for word in words if not word.startswith("--")]

    def values(self, flag: str) -> List[str]:
        return [word.partition("=")[2] for word in self.flags if word.startswith(f"--{flag}=")]

    def read_all(self) -> List[Json]:
        """The oldest first."""
        found = [dict(json.loads(path.read_text()), id=path.name) for path in (self.root / "snapshots").iterdir()]
        return sorted(found, key=lambda one: list(one["time"]))

    def read_named(self) -> Json:
        for one in self.read_all():
            if one["id"].startswith(self.words[0]):
                return one
        raise LookupError(f"failed to find snapshot: no matching ID found for prefix {self.words[0]}")

    def is_intact(self, blob: str) -> bool:
        return digest((self.root / "data" / blob).read_bytes()) == blob

    def walk(self, folder: str, excluded: Set[str]) -> Iterator[str]:
        for path in sorted({os.path.join(folder, name) for name in os.listdir(folder)} - excluded):
            yield path
            if stat.S_ISDIR(os.lstat(path).st_mode):
                yield from self.walk(path, excluded)

    def backup(self) -> Answer:
        excluded = {path.rstrip("/") for one in self.values("exclude") for path in glob.glob(one, recursive=True)}
        nodes = {}
        for path in self.walk(self.cwd, excluded):
            status = os.lstat(path)
            node: Json = {"mode": status.st_mode, "owner": [status.st_uid, status.st_gid], "mtime": status.st_mtime_ns}
            if stat.S_ISLNK(status.st_mode):
                node["link"] = os.readlink(path)
            elif stat.S_ISREG(status.st_mode):
                content = Path(path).read_bytes()
                node.update(blob=digest(content), size=len(content))
                if not (self.root / "data" / node["blob"]).exists():
                    write_whole(self.root / "data" / node["blob"], content)
            nodes[path[len(self.cwd) :]] = node
        name = add_snapshot(self.root, self.values("host")[0], self.values("tag"), nodes)
        return Answer(f'{{"message_type":"summary","snapshot_id":"{name}"}}\n')

    def restore(self) -> Answer:
        nodes, errors = self.read_named()["nodes"], []
        for name, node in nodes.items():
            path = Path(self.values("target")[0] + name)
            if "link" in node:
                path.symlink_to(node["link"])
            elif "blob" not in node:
                path.mkdir()
            elif self.is_intact(node["blob"]):
                path.write_bytes((self.root / "data" / node["blob"]).read_bytes())
            else:
                path.write_bytes(bytes(node["size"]))
                errors.append(f"ignoring error for {name}: ciphertext verification failed\n")
        for name, node in nodes.items():
            path = Path(self.values("target")[0] + name)
            os.lchown(path, *node["owner"])
            if "link" not in node:
                path.chmod(stat.S_IMODE(node["mode"]))
                os.utime(path, ns=(node["mtime"], node["mtime"]))
        return Answer(code=1, err="".join(errors) + f"Fatal: There were {len(errors)} errors\n") if errors else Answer()

    def list_expired(self, host: str) -> List[Json]:
        newest_first = [one for one in reversed(self.read_all()) if one["hostname"] == host]
        kept = newest_first[: int(self.values("keep-last")[0])]
        kept += [one for one in newest_first if set(one["tags"] or []) & set(self.values("keep-tag"))]
        for flag, period in (("keep-daily", "%F"), ("keep-monthly", "%Y-%m")):
            buckets: Json = {}
            for one in newest_first:
                buckets.setdefault(time.strftime(period, time.localtime(one["time"][0])), one)
            kept += list(buckets.values())[: int(self.values(flag)[0])]
        return [one for one in newest_first if one not in kept]

    def forget(self) -> Answer:
        # Without a name, the policy applies to all.
        hosts = self.values("host") or {one["hostname"] for one in self.read_all()}
        expired = [self.read_named()] if self.words else [one for host in set(hosts) for one in self.list_expired(host)]
        for one in expired:
            (self.root / "snapshots" / one["id"]).unlink()
        if "--prune" in self.flags:
            self.prune()
        removed = [{"id": one["id"]} for one in expired] or None
        return Answer(json.dumps([{"remove": removed}], separators=(",", ":")) if "--json" in self.flags else "")

    def prune(self) -> Answer:
        used = {node.get("blob") for one in self.read_all() for node in one["nodes"].values()}
        for name in set(os.listdir(self.root / "data")) - used:
            (self.root / "data" / name).unlink()
        return Answer()

    def check(self) -> Answer:
        number, count = map(int, self.values("read-data-subset")[0].split("/"))
        if not 1 <= number <= count:
            return fatal("check flag --read-data-subset=n/t values must be positive integers, and n <= t")
        share = [blob for blob in os.listdir(self.root / "data") if int(blob[:2], 16) % count == number - 1]
        return Answer() if all(map(self.is_intact, share)) else fatal("repository contains errors")

    def snapshots(self) -> Answer:
        return Answer(json.dumps(self.read_all()))

    def stats(self) -> Answer:
        total = sum(node.get("size", 0) for node in self.read_named()["nodes"].values())
        return Answer(json.dumps({"total_size": total}))

    def ls(self) -> Answer:
        return Answer("\n".join(self.read_named()["nodes"]))

    def unlock(self) -> Answer:
        return Answer()

    def answer(self) -> Answer:
        has_config = (self.root / "config").exists()
        if self.action == "init" and not has_config:
            create_repository(self.root, self.password)
            return Answer()
        if self.action == "init" or not has_config:
            return fatal("config file already exists" if has_config else "unable to open config file")
        if (self.root / "config").read_text() != self.password:
            return fatal("wrong password or no key found")
        if self.action in LOCKING:
            try:
                write_whole(self.root / "locks" / "lock", b"{}")
            except OSError as error:
                return fatal(f"unable to create lock in backend: {error}".lower())
            (self.root / "locks" / "lock").unlink()
        answer: Answer = getattr(self, self.action)()
        return answer


def answer_restic(call: Call) -> Answer:
    if call.args == ["version"]:
        return Answer("restic 0.16.4 compiled with go1.22.2 on linux/amd64\n")
    try:
        return Invocation(call).answer()
    except (LookupError, OSError) as error:
        return fatal(str(error).lower())


def install_restic(commands: Commands) -> None:
    commands.programs.update(restic=answer_restic, age=lambda call: Answer(f"encrypted with {call.args}"))
