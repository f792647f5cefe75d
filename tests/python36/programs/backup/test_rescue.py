"""mesos_rescue.py: a copy is installed where no service runs, and other data is only ever moved aside."""

import base64
import io
import json
import os
import pwd
import sys
import tarfile
from pathlib import Path
from typing import Any, Dict, List, Optional

import mesos_rescue
import pytest
from fake_clock import Clock
from fake_commands import Commands
from fake_systemd import Systemd, Unit
from folders import read_access, read_tree, write_tree

FILES = {"snapshot.0": "state", "log.1": "changes"}
UNIT = "zookeeper.service"
REFUSED = 3


def pack_files(files: Dict[str, str]) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        for name, text in files.items():
            header = tarfile.TarInfo(name)
            header.size, header.type = len(text), tarfile.REGTYPE if text else tarfile.SYMTYPE
            archive.addfile(header, io.BytesIO(text.encode()))
    return out.getvalue()


ARCHIVE = pack_files({f"data/{name}": text for name, text in FILES.items()})


class Rescue:
    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.monkeypatch = monkeypatch
        self.output = b""

    def run(self, verb: str, stdin: bytes = ARCHIVE, **changes: object) -> Any:
        """Returns the exit status."""
        user = pwd.getpwuid(os.getuid()).pw_name
        settings = {"part": "zookeeper", "dataDir": "data", "clientPort": 0, "id": "one", "user": user, **changes}
        out = io.TextIOWrapper(io.BytesIO(), write_through=True)
        with self.monkeypatch.context() as patch:
            patch.setattr(sys, "argv", ["mesos_rescue.py", verb, base64.b64encode(json.dumps(settings).encode())])
            patch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(stdin)))
            patch.setattr(sys, "stdout", out)
            try:
                mesos_rescue.main()
            except SystemExit as end:
                return end.code
        out.seek(0)
        self.output = out.buffer.read()
        return 0

    def ask(self, verb: str, **changes: Any) -> Any:
        assert self.run(verb, **changes) == 0
        return json.loads(self.output)


@pytest.fixture
def rescue(monkeypatch: pytest.MonkeyPatch, systemd: Systemd, clock: Clock, syncs: List[str]) -> Rescue:
    monkeypatch.setattr(mesos_rescue, "MARKERS", "markers")
    monkeypatch.setattr(mesos_rescue, "ADMINISTRATOR", "run/rescue.conf")
    monkeypatch.setattr(mesos_rescue, "is_leader", lambda _: False)
    return Rescue(monkeypatch)


def test_the_files_of_a_master_that_waits_for_a_registry_are_not_in_the_way(rescue: Rescue) -> None:
    registry = {"part": "registry", "workDir": "master"}
    write_tree(Path("master/replicated_log"), {"CURRENT": "x", "MANIFEST-000002": "x", "LOG": "x", "000003.log": ""})
    assert rescue.ask("inspect", **registry)["hasData"] is False
    assert rescue.run("install", ARCHIVE, **registry) == 0
    assert (read_tree(Path("master/replicated_log")), rescue.ask("inspect", **registry)["hasData"]) == (FILES, True)


def test_a_copy_is_installed_once_and_later_only_with_consent(rescue: Rescue, syncs: List[str]) -> None:
    assert rescue.ask("inspect") == {"leads": False, "active": False, "hasData": False, "restored": ""}
    status = rescue.run("install")
    synced = [os.path.basename(path) for path in syncs]
    assert (status, read_tree(Path("data/version-2")), synced) == (0, FILES, list(FILES))
    modes = [read_access(Path("data", name))[2] for name in ("", "version-2", "version-2/log.1")]
    assert modes == [0o750, 0o750, 0o640]
    assert rescue.ask("inspect") == {"leads": False, "active": False, "hasData": True, "restored": "one"}
    write_tree(Path("data/version-2"), {"log.2": "later"})
    assert [rescue.run("install", replace=True), rescue.run("install", id="two")] == [0, REFUSED]
    assert [rescue.run("finish"), rescue.run("finish"), rescue.run("install")] == [0, 0, REFUSED]
    assert os.listdir("data") == ["version-2"]
    assert (rescue.run("install", replace=True), read_tree(Path("data/version-2"))) == (0, FILES)
    assert read_tree(Path("data/version-2.before-1800000000")) == {**FILES, "log.2": "later"}


def test_a_mark_without_its_data_does_not_count(rescue: Rescue) -> None:
    write_tree(Path(), {"markers/zookeeper": "one\n"})
    assert (rescue.run("install"), read_tree(Path("data/version-2"))) == (0, FILES)


def test_a_running_service_is_stopped_only_with_consent(rescue: Rescue, systemd: Systemd) -> None:
    systemd.units[UNIT] = Unit(is_active=True)
    assert (rescue.run("install"), systemd.changes, Path("data").exists()) == (REFUSED, [], False)
    assert (rescue.run("install", replace=True), systemd.changes) == (0, [f"stop {UNIT}"])


@pytest.mark.parametrize("verb", ["is-active", "stop"])
def test_a_systemd_that_fails_has_not_stopped_the_service(
    rescue: Rescue, systemd: Systemd, commands: Commands, verb: str
) -> None:
    systemd.units[UNIT] = Unit(is_active=True)
    commands.fail(f"systemctl {verb}", "Failed to connect to bus")
    assert (rescue.run("install", replace=True), Path("data").exists()) == (1, False)


def test_half_a_copy_changes_nothing(rescue: Rescue) -> None:
    write_tree(Path("data/version-2"), {"log.ff": "old"})
    assert rescue.run("install", ARCHIVE[:40], replace=True) == 1
    assert (os.listdir("data"), os.listdir("data/version-2"), Path("markers").exists()) == (
        ["version-2"],
        ["log.ff"],
        False,
    )


def test_only_the_plain_files_of_the_data_folder_are_unpacked(rescue: Rescue) -> None:
    others = {"part.json": "{}", "data/link": "", "data/sub/a": "a", "data/.hidden": "a", "else/b": "b"}
    assert rescue.run("install", pack_files({**others, "data/log.1": "changes"})) == 0
    assert read_tree(Path("data")) == {"version-2/log.1": "changes"}


@pytest.mark.parametrize("logs", ["logs", "data/logs", "data/", None])
def test_logs_go_where_this_host_keeps_them(rescue: Rescue, logs: Optional[str]) -> None:
    write_tree(Path("old"), {"data/version-2/snapshot.0": "state", "logs/version-2/log.1": "changes"})
    assert rescue.run("dump", dataDir="old/data", dataLogDir="old/logs") == 0
    archive, folder = rescue.output, os.path.normpath(f"{logs or 'data'}/version-2")
    settings = {"dataDir": "new/data", **({} if logs is None else {"dataLogDir": f"new/{logs}"})}
    write_tree(Path("new"), {f"{folder}/log.ff": "of another ensemble"})
    assert [rescue.run("install", archive, replace=replace, **settings) for replace in (False, True)] == [REFUSED, 0]
    files = {name for name in read_tree(Path("new")) if "version-2/" in name}
    assert files == {"data/version-2/snapshot.0", f"{folder}/log.1"}


def test_snapshots_never_lie_in_place_without_their_logs(rescue: Rescue, monkeypatch: pytest.MonkeyPatch) -> None:
    write_tree(Path(), {"data/version-2/snapshot.9": "old", "logs/version-2/log.9": "old"})
    rename, states = os.rename, []

    def rename_and_look(source: str, target: str) -> None:
        rename(source, target)
        states.append([os.path.exists(f"{name}/version-2") for name in ("data", "logs")])

    monkeypatch.setattr(os, "rename", rename_and_look)
    rescue.run("install", dataLogDir="logs", replace=True)
    assert states == [[False, True], [False, False], [False, True], [True, True]]


def test_a_disk_that_is_not_mounted_gets_no_copy(rescue: Rescue, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("data", "logs"):
        monkeypatch.setattr("mesos_mounts.list_expected", [os.path.abspath(name)].copy)
        assert (rescue.run("install", dataLogDir="logs"), os.listdir()) == (1, [])


def test_the_administrator_is_set_for_one_restart(rescue: Rescue, systemd: Systemd) -> None:
    systemd.units[UNIT] = Unit()
    rescue.run("administrator", digest="super:a+b/c=")
    option = "-Dzookeeper.DigestAuthenticationProvider.superDigest=super:a+b/c="
    assert read_tree(Path("run")) == {"rescue.conf": f'[Service]\nEnvironment="JAVA_TOOL_OPTIONS={option}"\n'}
    rescue.run("administrator", digest="")
    assert (read_tree(Path("run")), systemd.changes) == ({}, ["daemon-reload", f"restart {UNIT}"] * 2)


@pytest.mark.parametrize("verb", ["start", "stop", "restart"])
def test_a_verb_controls_the_named_unit_or_that_of_the_part(rescue: Rescue, systemd: Systemd, verb: str) -> None:
    systemd.units = {"mesos-master.service": Unit(), "a.service": Unit()}
    assert [rescue.run(verb, part="registry"), rescue.run(verb, unit="a.service"), rescue.run(verb)] == [0, 0, 0]
    assert systemd.changes == [f"{verb} mesos-master.service", f"{verb} a.service"]


def test_an_agent_that_has_data_but_does_not_answer_is_not_taken_for_an_empty_one(
    rescue: Rescue, monkeypatch: pytest.MonkeyPatch, clock: Clock
) -> None:
    answers: Dict[str, object] = {}
    monkeypatch.setattr(mesos_rescue, "ask_master", lambda _, path: answers.get(path))
    assert [rescue.ask("inventory", workDir="."), rescue.ask("agent", workDir=".")] == [{}, ""]
    write_tree(Path(), {"volumes/roles/": ""})
    assert (rescue.ask("inventory", workDir="."), clock.elapsed) == (None, 0)
    answers["/version"] = {}
    assert (rescue.ask("inventory", workDir="."), clock.elapsed) == (None, 20)
    write_tree(Path("meta/slaves/a1"), {"frameworks/f/executors/db.1/executor.info": "\n\nPORT_10002\x12\x0531063\n"})
    os.symlink("a1", "meta/slaves/latest")
    state = {"id": "a1", "flags": {"master": "zk://user:password@"}}
    monkeypatch.setattr("time.sleep", lambda _: answers.update({"/state": state}))
    assert rescue.ask("inventory", workDir=".") == {"id": "a1", "service_ports": {"db.1": {"31063": 10002}}}


@pytest.mark.parametrize("verb", ["agent", "inventory", "inspect", "files"])
def test_a_folder_that_cannot_be_read_is_not_empty(rescue: Rescue, verb: str) -> None:
    os.symlink("loop", "loop")
    assert rescue.run(verb, workDir="loop", dataDir="loop", paths=["loop"]) == 1
