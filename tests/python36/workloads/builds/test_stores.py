"""Builds wait for a store that is unavailable for a while. releases.test.ts runs these hooks in the real aliBuild."""

import importlib
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Dict, Iterator, List

import pytest
from fake_clock import Clock
from fake_commands import Answer, Call, Commands
from folders import write_tree


class RsyncRemoteSync:
    """Like aliBuild's own class, it ignores a tarball that cannot be fetched, and exits if links cannot be fetched."""

    def __init__(self, store: str, workdir: str) -> None:
        self.remoteStore, self.workdir, self.architecture = store, workdir, "x"

    def fetch_tarball(self, _: Dict[str, Any]) -> None:
        if subprocess.run(["rsync", "get"]).returncode == 0:
            write_tree(Path(self.workdir), {"TARS/aa/one.tar.gz": ""})

    def fetch_symlinks(self, _: Dict[str, Any]) -> None:
        if subprocess.run(["rsync", "links"]).returncode != 0:
            sys.exit("no links")


class Stage:
    def __init__(self, store: Any) -> None:
        self.store = store
        self.statuses: List[int] = []
        self.calls: List[str] = []

    def answer_rsync(self, call: Call) -> Answer:
        self.calls.append(call.args[0].replace("--list-only", "list"))
        return Answer(code=self.statuses.pop(0) if len(self.statuses) > 1 else self.statuses[0])

    def run(self, method: str, statuses: str) -> str:
        """rsync exits with one status after the other, and then always with the last."""
        self.statuses = [int(status) for status in statuses.split()]
        getattr(self.store, method)({"package": "one", "remote_hashes": ["aa"]})
        return " ".join(self.calls)


@pytest.fixture
def stage(monkeypatch: pytest.MonkeyPatch, commands: Commands, clock: Clock) -> Iterator[Stage]:
    sync = SimpleNamespace(
        RsyncRemoteSync=RsyncRemoteSync,
        resolve_store_path=lambda _, one: f"TARS/{one}",
        resolve_links_path=lambda _, package: f"TARS/links/{package}",
    )
    monkeypatch.setitem(sys.modules, "alibuild_helpers", SimpleNamespace(sync=sync))
    monkeypatch.setitem(sys.modules, "requests", SimpleNamespace())
    stores = importlib.import_module("stores")
    stores.install(record="", logs="", patience_sec=30, public_stores=[], password_file="/dev/null")
    fake = Stage(sync.RsyncRemoteSync("rsync://store.invalid/store", "work"))
    commands.programs["rsync"] = fake.answer_rsync
    yield fake
    del sys.modules["stores"], sys.modules["public"]


@pytest.mark.parametrize(
    "method, statuses, calls",
    [
        ("fetch_tarball", "0 0", "list get"),
        ("fetch_tarball", "0 1 0", "list get list"),
        ("fetch_tarball", "5 10 30 35 0 0", "list list list list list get"),
        ("fetch_tarball", "0 12 10 12 0 0", "list get list list list get"),
        ("fetch_symlinks", "0 0 0", "list list links"),
        ("fetch_symlinks", "0 23", "list list"),
        ("fetch_symlinks", "0 0 12 10 0 0 0", "list list links list list list links"),
    ],
)
def test_what_the_store_lacks_is_accepted_and_what_was_interrupted_is_repeated(
    stage: Stage, method: str, statuses: str, calls: str
) -> None:
    assert stage.run(method, statuses) == calls


def test_the_build_ends_if_links_cannot_be_fetched_from_a_store_that_answers(stage: Stage) -> None:
    with pytest.raises(SystemExit, match="no links"):
        stage.run("fetch_symlinks", "0 0 11 0")


def test_the_build_ends_if_the_store_stays_unavailable(stage: Stage, clock: Clock) -> None:
    with pytest.raises(SystemExit, match="the store has not answered for 30 s"):
        stage.run("fetch_tarball", "10")
    assert 30 < clock.elapsed < 35
