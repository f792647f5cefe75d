"""Copies of ZooKeeper's data and of the registry, and what makes one good. The lab has the real servers."""

import contextlib
import io
import json
import os
import subprocess
import tarfile
from pathlib import Path
from typing import Any, Dict, Iterator, List, Optional
from unittest import mock

import mesos_copies
import pytest
from fake_clock import Clock
from fake_commands import Answer, Commands
from folders import read_tree, write_tree
from mesos_copies import Refused, list_files, pack, run_server, select_zookeeper_files, write_sparse

Json = Dict[str, Any]
ZOOKEEPER = {"cluster": "a", "part": "zookeeper", "dataDir": "zk", "clientPort": 0, "classPath": "", "paths": ["/m/x"]}
MASTER = {"address": "master.invalid", "port": 1, "credentials": "credentials", "principal": "operator"}
REGISTRY = {**MASTER, "cluster": "a", "part": "registry", "workDir": "master", "program": "bin/master"}


def registry_with(*agents: str) -> Json:
    return {"slaves": {"slaves": [{"info": {"id": {"value": one}, "hostname": "bm4"}} for one in agents]}}


class Servers:
    """The live one answers from a list, whose last answer stays. One that starts from a copy answers with its log."""

    def __init__(self) -> None:
        self.live: List[Any] = []
        self.is_elected = True
        self.copy: Optional[Path] = None
        self.starts: List[List[str]] = []

    def ask_live(self) -> Any:
        return self.live.pop(0) if len(self.live) > 1 else self.live[0]

    @contextlib.contextmanager
    def run_server(self, command: List[str], folder: str, read: Any, *_: object) -> Iterator[Any]:
        self.starts.append(command)
        (self.copy,) = Path(folder).rglob("log.1")
        yield read()

    def ask_zookeeper(self, port: int, _: str) -> str:
        return str(self.ask_live() if self.copy is None or port == 0 else self.copy.read_text())

    def get_json(self, url: str, *_: object) -> Any:
        if url.endswith("/metrics/snapshot"):
            return {"master/elected": int(self.is_elected)}
        return self.ask_live() if self.copy is None or "master.invalid" in url else json.loads(self.copy.read_text())


@pytest.fixture
def servers(monkeypatch: pytest.MonkeyPatch, commands: Commands, clock: Clock) -> Servers:
    fake = Servers()
    for name in ("run_server", "ask_zookeeper", "get_json"):
        monkeypatch.setattr(mesos_copies, name, getattr(fake, name))
    commands.programs["java"] = lambda _: Answer("Connecting\n[zookeeper, m]\n")
    write_tree(Path("zk/version-2"), {"log.1": "Zxid: 0x20\nNode count: 7\n", "log.tmp": ""})
    write_tree(Path("master/replicated_log"), {"log.1": json.dumps(registry_with("a1")), "LOCK": ""})
    return fake


def pack_facts(settings: Json) -> Json:
    out = io.BytesIO()
    facts = pack(settings, out)
    with tarfile.open(fileobj=io.BytesIO(out.getvalue())) as archive:
        assert archive.getnames() == ["part.json", "data/log.1"]
    return dict(facts)


@pytest.mark.parametrize(
    "names, selected",
    [
        (
            "snapshot.9 snapshot.a0 snapshot.b0 log.1 log.8a log.a1 log.b5 currentEpoch acceptedEpoch log.tmp",
            "snapshot.a0 snapshot.b0 log.8a log.a1 log.b5 acceptedEpoch currentEpoch",
        ),
        ("snapshot.ff snapshot.100 snapshot.1000", "snapshot.100 snapshot.1000"),
        ("snapshot.5 log.4 log.5 log.6", "snapshot.5 log.5 log.6"),
        ("log.1 log.2", "log.1 log.2"),
    ],
)
def test_a_copy_has_two_snapshots_and_every_log_with_changes_after_the_older(names: str, selected: str) -> None:
    assert select_zookeeper_files(names.split()) == selected.split()


def test_a_file_that_disappears_while_its_folder_is_listed_is_left_out() -> None:
    write_tree(Path(), {"a": "12345"})
    os.symlink("removed", "b")
    assert {name: size for name, (size, _) in list_files(".").items()} == {"a": 5}


def test_zeros_take_no_room_and_stay_zeros() -> None:
    content = b"head" + bytes(1 << 20) + b"tail" + bytes((1 << 20) - 8)
    with open("copy", "wb") as out:
        write_sparse(io.BytesIO(content), out)
    assert (Path("copy").read_bytes() == content, os.stat("copy").st_blocks < 100) == (True, True)


def test_a_preallocated_log_takes_few_reads_because_each_is_costly_in_a_tar_stream() -> None:
    content = bytes((4 << 20) - 2) + b"transaction" + bytes(12 << 20)
    source = mock.Mock(wraps=io.BytesIO(content))
    with open("copy", "wb") as out:
        write_sparse(source, out)
    assert Path("copy").read_bytes() == content
    assert os.stat("copy").st_blocks < 100
    assert source.read.call_count < 20


@pytest.mark.parametrize("live, changes", [("Zxid: 0x20", {}), ("Zxid: 0x1f", {}), ("", {"survivor": True})])
def test_a_copy_of_zookeeper_has_the_facts_that_a_server_reads_from_it(
    servers: Servers, live: str, changes: Json
) -> None:
    servers.live = [live]
    facts = {"zxid": "0x20", "nodes": 7, "top": ["m", "zookeeper"], "time": 1_800_000_000}
    assert pack_facts({**ZOOKEEPER, **changes}) == {"part": "zookeeper", "cluster": "a", **facts}


@pytest.mark.parametrize(
    "live, changes, error, reason",
    [
        ("", {}, Refused, "does not serve"),
        ("Zxid: 0x20", {"dataDir": "none"}, Refused, "has no data"),
        ("Zxid: 0x100", {}, ValueError, "ends at 0x20, but the ensemble was already at 0x100"),
        ("Zxid: 0x20", {"paths": ["/m", "/other/m"]}, ValueError, "lacks /other/m$"),
    ],
)
def test_a_copy_of_zookeeper_must_be_current_and_whole(
    servers: Servers, live: str, changes: Json, error: Any, reason: str
) -> None:
    servers.live = [live]
    with pytest.raises(error, match=reason):
        pack_facts({**ZOOKEEPER, **changes})
    assert len(servers.starts) == (0 if error is Refused else 3)


def test_a_copy_whose_nodes_cannot_be_listed_is_made_again(servers: Servers, commands: Commands) -> None:
    servers.live = ["Zxid: 0x20"]
    commands.fail("java ls", "broken", times=2)
    assert (pack_facts(ZOOKEEPER)["nodes"], len(servers.starts)) == (7, 3)


@pytest.mark.parametrize("live", [["a1"], ["a0", "a1"], ["a1", "a2"]])
def test_a_copy_of_the_registry_is_what_the_leader_had_before_or_after(servers: Servers, live: List[str]) -> None:
    write_tree(Path(), {"sbin/master": ""})
    servers.live = [registry_with(agent) for agent in live]
    assert pack_facts(REGISTRY)["agents"] == [{"id": "a1", "hostname": "bm4"}]
    assert [command[0] for command in servers.starts] == ["sbin/master"]


def test_another_registry_or_a_follower_makes_no_copy_unless_it_is_the_survivor(servers: Servers) -> None:
    servers.live = [registry_with("a2")]
    with pytest.raises(ValueError, match="the registry in the copy differs from the leader's"):
        pack_facts(REGISTRY)
    servers.is_elected = False
    with pytest.raises(Refused, match="is not the leader"):
        pack_facts(REGISTRY)
    assert pack_facts({**REGISTRY, "survivor": True})["agents"]
    with pytest.raises(Refused, match="has no data"):
        pack_facts({**REGISTRY, "survivor": True, "workDir": "none"})


@pytest.mark.parametrize("changes", [1, 1000])
def test_files_are_copied_until_none_has_changed_meanwhile(
    monkeypatch: pytest.MonkeyPatch, clock: Clock, changes: int
) -> None:
    def copy_and_compact(source: str, target: str) -> None:
        number = int(os.path.basename(source))
        write_tree(Path(target), {str(number): ""})
        os.rename(source, f"live/{min(number + 1, changes)}")

    write_tree(Path(), {"live/0": "", "copy/": ""})
    monkeypatch.setattr("shutil.copy2", copy_and_compact)
    with pytest.raises(ValueError, match="changes too quickly") if changes > 1 else contextlib.ExitStack():
        mesos_copies.copy_unchanged("live", "copy")
    assert list(read_tree(Path("copy"))) == (["1"] if changes == 1 else [])


@pytest.mark.parametrize("mode, is_leader", [("leader", True), ("standalone", True), ("follower", False)])
def test_only_one_member_leads(servers: Servers, mode: str, is_leader: bool) -> None:
    servers.live = [f"Zxid: 0x1\nMode: {mode}\n"]
    assert mesos_copies.is_leader(ZOOKEEPER) is is_leader


@pytest.mark.parametrize("mode, schemes", [("required", ["https"]), ("offered", ["https", "http"])])
def test_a_login_goes_over_plain_http_only_if_tls_is_merely_offered(
    monkeypatch: pytest.MonkeyPatch, mode: str, schemes: List[str]
) -> None:
    logins = [{"principal": "other", "secret": "no"}, {"principal": "operator", "secret": "s"}]
    write_tree(Path(), {"credentials": json.dumps({"credentials": logins})})
    asked = []
    monkeypatch.setattr(mesos_copies, "get_json", lambda url, login, *_: asked.append((url.split(":")[0], login)))
    mesos_copies.ask_master({**MASTER, "tls": {"mode": mode, "authorities": "ca.pem"}}, "/state")
    assert asked == [(scheme, "operator:s") for scheme in schemes]


def test_a_server_that_does_not_answer_is_given_up_and_ended(clock: Clock) -> None:
    with pytest.raises(ValueError, match=r"^no start"), run_server(["sleep", "600"], ".", lambda: None, "no start"):
        pass
    assert 60 < clock.elapsed < 61


def test_a_server_that_has_ended_is_reported_with_its_log(monkeypatch: pytest.MonkeyPatch, clock: Clock) -> None:
    monkeypatch.setattr(subprocess.Popen, "poll", subprocess.Popen.wait)
    with pytest.raises(ValueError, match=r"^no: 2 \| 3 \| 4 \| 5$"), run_server(["seq", "5"], ".", lambda: None, "no"):
        pass
    assert clock.elapsed == 0
