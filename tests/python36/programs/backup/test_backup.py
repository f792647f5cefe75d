"""The timer's backups of ZooKeeper and the registry. hostBackup.test.ts opens them as a restore does."""

import hashlib
import json
import os
import sys
from pathlib import Path
from typing import IO, Any, Dict, List

import mesos_backup
import mesos_mounts
import pytest
from fake_clock import DAY_SEC, Clock
from folders import Mount, read_access, read_tree, write_tree
from mesos_stores import FolderStore

STORE = Path("store")
OLD = "alpha-20200101T000000Z-zookeeper"
# The header of age's format, with a line for each recipient.
AGE = """#!/bin/sh
echo age-encryption.org/v1
for word; do
    case $word in
    bad) echo unknown recipient >&2; exit 1 ;;
    age1*) echo "-> X25519 $word" ;;
    esac
done
echo ---
exec cat
"""


class Timer:
    def __init__(self, monkeypatch: pytest.MonkeyPatch, clock: Clock) -> None:
        self.monkeypatch = monkeypatch
        self.clock = clock
        self.leads = True

    def pack(self, settings: Dict[str, Any], out: IO[bytes]) -> Dict[str, Any]:
        if "fault" in settings:
            raise ValueError(settings["fault"])
        out.write(b"copy")
        return {"zxid": "0x20"}

    def run(self, *arguments: str, deployed: int = 1000, **changes: object) -> Any:
        """Takes a day. Returns the exit status."""
        hosts = {"cluster": "alpha", "host": "m1", "hosts": ["m1", "m2"], "recipients": ["age1a", "age1b"]}
        settings = {**hosts, "keep": 1, "to": str(STORE.resolve()), "parts": [{"part": "zookeeper"}], **changes}
        Path("settings.json").write_text(json.dumps(settings))
        os.utime("settings.json", (deployed, deployed))
        self.monkeypatch.setattr(sys, "argv", ["mesos_backup.py", "settings.json", *arguments])
        try:
            return mesos_backup.main() or 0
        except SystemExit as end:
            return end.code
        finally:
            self.clock.sleep(DAY_SEC)


@pytest.fixture
def timer(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, clock: Clock, syncs: List[str]) -> Timer:
    fake = Timer(monkeypatch, clock)
    write_tree(tmp_path, {"bin/age": AGE, "metrics/": ""})
    os.chmod("bin/age", 0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")
    monkeypatch.setattr(mesos_backup, "LAST", str(tmp_path / "last"))
    monkeypatch.setattr(mesos_backup, "METRICS", str(tmp_path / "metrics"))
    monkeypatch.setattr(mesos_backup, "is_leader", lambda _: fake.leads)
    monkeypatch.setattr(mesos_backup, "pack", fake.pack)
    return fake


def list_backups() -> List[str]:
    return sorted(set(os.listdir(STORE)) - {".hosts", "filler"})


def test_only_the_oldest_backups_of_this_part_are_removed_and_the_last_is_recorded(timer: Timer) -> None:
    others = ["alpha-20200101T000000Z", "alpha-20200101T000000Z-registry", f"{OLD}.copy", f"x-{OLD}", "beta" + OLD[5:]]
    write_tree(STORE, {f"{name}/": "" for name in others})
    kept = []
    for _ in range(4):
        assert timer.run(keep=3) == 0
        kept.append([name[12:14] for name in list_backups() if name not in others])
    assert kept == [["15"], ["15", "16"], ["15", "16", "17"], ["16", "17", "18"]]
    assert set(others) < set(list_backups())
    last = json.loads(Path("last/zookeeper.json").read_text())
    assert (last["time"], last["folder"]) == (1_800_259_200, "alpha-20270118T080000Z-zookeeper")
    assert Path("metrics/mesos_backup_zookeeper.prom").read_text().endswith('{part="zookeeper"} 1800259200\n')
    assert [read_access(STORE / last["folder"] / name)[2] for name in ("", "zookeeper.age")] == [0o700, 0o600]


def test_a_backup_is_on_the_disk_before_it_gets_its_name(timer: Timer, syncs: List[str]) -> None:
    timer.run()
    new = f"{STORE.resolve()}/.{list_backups()[0]}.new"
    assert [path for path in syncs if path.startswith(str(STORE.resolve())) and ".hosts" not in path] == [
        *(f"{new}/{name}" for name in ("zookeeper.age", "manifest.json")),
        new,
        str(STORE.resolve()),
    ]


def test_a_host_that_does_not_lead_only_leaves_its_claim(timer: Timer) -> None:
    timer.leads = False
    assert (timer.run(), list(read_tree(STORE))) == (0, [".hosts/alpha/m1@1000/manifest.json"])


@pytest.mark.parametrize(
    "successor, status", [({"host": "m1"}, 1), ({"host": "n1", "hosts": ["n1"]}, 1), ({"host": "m2"}, 0)]
)
@pytest.mark.parametrize("arguments", [[], ["claim"]])
def test_a_host_that_was_replaced_changes_nothing(
    timer: Timer, successor: Dict[str, Any], status: int, arguments: List[str]
) -> None:
    assert timer.run(*arguments, deployed=2000, **successor) == 0
    before = list_backups()
    assert len(before) == 1 - len(arguments)
    assert (timer.run(), list_backups() == before) == (status, status == 1)
    assert ("no longer writes" in str(timer.run("claim"))) is (status == 1)


@pytest.mark.parametrize("content", [b"plain\n-> a\n-> b", b"age-encryption.org/v1\n-> a\n---\n-> b\n---"])
def test_only_the_header_of_age_shows_the_recipients(content: bytes) -> None:
    manifest = {"parts": {"a": {"sha256": hashlib.sha256(content).hexdigest()}}}
    write_tree(STORE / "one", {"manifest.json": json.dumps(manifest), "a.age": content})
    with pytest.raises(ValueError, match="is not encrypted for all 2"):
        mesos_backup.check_stored(FolderStore(str(STORE)), "one", "a", 2)


def test_a_part_that_fails_does_not_keep_the_next_from_being_saved(timer: Timer) -> None:
    assert timer.run(parts=[{"part": "zookeeper", "fault": "no copy"}, {"part": "registry"}]) == 1
    assert list_backups() == ["alpha-20270115T080000Z-registry"]


@pytest.mark.parametrize(
    "fault, reason",
    [
        ("disk", "does not have the content that was written"),
        ("copy", "the copy ends too early"),
        ("access", "denied"),
        ("mount", "is not mounted"),
        ("bad", "age: unknown recipient"),
        ("ignored", "is not encrypted for all 2 recipients"),
    ],
)
def test_after_a_fault_there_is_no_backup_the_older_ones_stay_and_no_success_is_recorded(
    timer: Timer, monkeypatch: pytest.MonkeyPatch, capsys: Any, fault: str, reason: str
) -> None:
    def deny_once(_: object) -> None:
        monkeypatch.setattr(FolderStore, "check_writable", lambda _: None)
        raise PermissionError(13, "denied")

    write_tree(STORE, {f"{OLD}/": "", "alpha-20200102T000000Z-zookeeper/": ""})
    before, read = list_backups(), FolderStore.read
    if fault == "disk":
        monkeypatch.setattr(FolderStore, "read", lambda *arguments: read(*arguments) + b" ")
    if fault == "access":
        monkeypatch.setattr(FolderStore, "check_writable", deny_once)
    if fault == "mount":
        monkeypatch.setattr(mesos_mounts, "list_expected", lambda: [os.getcwd()])
    part = {"part": "zookeeper", **({"fault": "the copy ends too early"} if fault in ("copy", "access") else {})}
    assert timer.run(parts=[part], recipients=["age1a", fault if fault in ("bad", "ignored") else "age1b"]) == 1
    assert reason in capsys.readouterr().err
    assert (list_backups(), Path("last").exists(), os.listdir("metrics")) == (before, False, [])


def test_a_lower_retention_frees_a_full_store_but_only_on_the_leader(timer: Timer, mount: Mount) -> None:
    mount(STORE.resolve(), 1)
    for _ in range(3):
        timer.run(keep=3)
    before = list_backups()
    with pytest.raises(OSError):
        (STORE / "filler").write_bytes(bytes(1 << 20))
    assert (timer.run(keep=3), list_backups()) == (1, before)
    timer.leads = False
    assert (timer.run(deployed=2000), list_backups()) == (1, before)
    timer.leads = True
    assert (timer.run(deployed=2000), list_backups()) == (0, ["alpha-20270120T080000Z-zookeeper"])


def test_the_remains_of_a_killed_run_are_removed(timer: Timer) -> None:
    others = [".alpha-20200101T000000Z-registry.new", ".beta-20200101T000000Z-zookeeper.new"]
    write_tree(STORE, {f"{name}/half.age": "half" for name in [f".{OLD}.new", *others]})
    assert timer.run() == 0
    assert [name for name in list_backups() if name.endswith(".new")] == others
