"""The copy of a directory between two hosts, with the real tar, and what keeps a former host from working on."""

import io
import json
import os
import subprocess
import sys
import time
import types
from pathlib import Path
from typing import Any, Dict, List

import host_former
import mesos_arrival
import mesos_guard
import mesos_hand_over
import pytest
from folders import read_tree
from mesos_claims import claim_store, require_current
from mesos_series import Claims
from mesos_stores import StoreError


class TestCopy:
    @pytest.fixture(autouse=True)
    def source(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.monkeypatch = monkeypatch
        for name in ("old/run/results", "old/lost+found", "new"):
            os.makedirs(name)
        for name in ("old/run/results/a", "old/run/results/b", "old/lost+found/junk", "new/stale"):
            Path(name).write_text(name * 100)
        os.symlink("run", "old/current")
        os.chmod("old", 0o750)
        self.contents = mesos_hand_over.measure({"path": "old"})
        code = "import mesos_hand_over; mesos_hand_over.send({'path': 'old'})"
        environment = dict(os.environ, PYTHONPATH=os.path.dirname(mesos_hand_over.__file__))
        self.archive = subprocess.check_output([sys.executable, "-Bc", code], env=environment)

    def receive(self, archive: bytes, **changes: int) -> str:
        self.monkeypatch.setattr(sys, "stdin", types.SimpleNamespace(buffer=io.BytesIO(archive)))
        self.monkeypatch.setattr(os, "sync", lambda: None)
        return mesos_hand_over.receive({"path": "new", "contents": {**self.contents, **changes}})

    def test_the_files_arrive_and_those_that_were_there_are_kept_aside(self) -> None:
        former = self.receive(self.archive)
        assert subprocess.call(["diff", "-r", "--no-dereference", "-x", "lost+found", "old", "new"]) == 0
        assert (os.stat("new").st_mode & 0o777, os.listdir(former)) == (0o750, ["stale"])

    def test_an_archive_that_breaks_off_anywhere_changes_nothing(self) -> None:
        before, last_byte = read_tree(Path("new")), self.archive.rindex(b"old/run/results")
        for length in range(0, last_byte, 512):
            with pytest.raises((ValueError, OSError)):
                self.receive(self.archive[:length])
            assert read_tree(Path("new")) == before

    def test_a_disk_that_is_too_small_is_named_first(self) -> None:
        with pytest.raises(ValueError, match="MiB are free"):
            self.receive(b"", diskBytes=2**60)


def test_a_host_that_takes_its_work_back_writes_backups_again(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    store = str(tmp_path / "store")
    first, second = (
        {"cluster": "c", "name": "mc", "host": host, "hosts": [host], "path": "data", "to": store, "file": host}
        for host in "ab"
    )
    for settings, age_sec in ((first, 200), (second, 100)):
        file = Path(str(settings["file"]))
        file.touch()
        os.utime(file, (0, time.time() - age_sec))
        claim_store(settings, store)
    monkeypatch.setattr(mesos_arrival, "History", lambda *_: types.SimpleNamespace(list_snapshots=list))
    monkeypatch.setattr(mesos_arrival, "write_mark", lambda *_: None)
    mesos_arrival.take_over(first, "b")
    claim_store(first, store)
    with pytest.raises(StoreError, match="b no longer writes"):
        require_current(second, store)


@pytest.mark.parametrize(
    ("mark", "is_given_up", "newer_files", "outcome"),
    [
        (None, False, 1, "newerFiles"),
        # Left from a move whose claim has not reached the store.
        ({"generation": 1}, False, 1, "newerFiles"),
        ({"generation": 1}, False, 0, "former"),
        ({"generation": 1}, True, 1, "former"),
        ({"generation": 6000, "restoredId": "a"}, False, 1, "isRestored"),
        ({"generation": 4000, "restoredId": "a"}, False, 1, "newerFiles"),
        ({"generation": 6000, "restoredId": "a"}, True, 0, "former"),
    ],
)
def test_files_on_the_new_host_stay_unasked_only_as_restored(
    monkeypatch: pytest.MonkeyPatch, mark: Any, is_given_up: bool, newer_files: int, outcome: str
) -> None:
    os.mkdir("data")
    for name in ("data/rows", "settings"):
        Path(name).touch()
        os.utime(name, (5, 5))
    snapshot = {"id": "b", "dateMs": 2000, "timeMs": 2000, "isApart": False}
    history = types.SimpleNamespace(list_snapshots=lambda: [snapshot], is_given_up=lambda *_: is_given_up)
    restore = types.SimpleNamespace(place={}, probe=lambda: newer_files, run=lambda: "aside")
    for name, value in (("Claims", None), ("History", history), ("Restore", restore), ("read_mark", mark)):
        monkeypatch.setattr(mesos_arrival, name, lambda *_, found=value: found)
    arrival = mesos_arrival.restore_latest({"host": "b", "path": "data", "file": "settings"})
    assert set(arrival or {}) == {"id", "dateMs", outcome}


class TestGuard:
    @pytest.fixture(autouse=True)
    def host(self, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
        self.settings = {"cluster": "c", "name": "mc", "host": "a", "path": "data", "to": str(tmp_path / "store")}
        Path("mc.json").write_text(json.dumps({**self.settings, "units": ["pilot.service"]}))
        monkeypatch.setattr(mesos_guard, "read_mark", lambda *_: {"generation": 5})
        monkeypatch.setattr(mesos_guard, "signal", types.SimpleNamespace(signal=lambda *_: 0, alarm=int, SIGALRM=0))
        monkeypatch.setattr(time, "sleep", lambda _: None)

    def test_a_service_starts_until_its_data_is_restored_elsewhere(self, capsys: Any) -> None:
        mesos_guard.main("pilot.service", ".")
        Claims({**self.settings, "host": "b"}).publish("b", {"generation": 9, "formerHost": "a"})
        mesos_guard.main("other.service", ".")
        with pytest.raises(SystemExit, match="1"):
            mesos_guard.main("pilot.service", ".")
        assert "if the work has moved, run up" in capsys.readouterr().out

    def test_a_store_that_is_down_stops_nothing(self, monkeypatch: pytest.MonkeyPatch) -> None:
        asked: List[bool] = []

        def refuse(_: Any) -> None:
            asked.append(True)
            raise OSError("no route")

        monkeypatch.setattr(mesos_guard, "Claims", refuse)
        mesos_guard.main("pilot.service", ".")
        assert asked


@pytest.mark.parametrize(("since_sec", "found"), [(0, "running"), (-3600, "gone")])
def test_a_former_service_is_removed_unless_its_files_are_newer(
    monkeypatch: pytest.MonkeyPatch, since_sec: int, found: str
) -> None:
    removed: List[str] = []
    monkeypatch.setattr(subprocess, "run", lambda *_, **__: types.SimpleNamespace(returncode=0))
    monkeypatch.setattr(host_former, "remove_unit", lambda unit, _: removed.append(unit))
    Path("password").touch()
    service: Dict[str, Any] = {
        "units": ["a.service"],
        "files": ["password"],
        "sinceMs": 1000 * (time.time() + since_sec),
    }
    assert host_former.remove_former(service) == found
    assert ("a.service" in removed, os.path.exists("password")) == (found != "gone", found == "gone")
