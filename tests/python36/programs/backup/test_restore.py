"""The verbs `probe` and `restore` of mesos_data.py."""

import json
import os
import shutil
from pathlib import Path
from types import SimpleNamespace
from typing import Dict, List, Optional

import mesos_restore
import pytest
from data_site import DataSite, Host, Json, raises_failure
from fake_commands import Commands
from fake_restic import digest
from fake_systemd import Systemd, Unit
from folders import read_access, read_stamps, read_tree, write_tree

MIB = 1 << 20
VOLUME = "db#data#1"


def damage(host: Host, *texts: str) -> None:
    for text in texts:
        (host.repository / "data" / digest(text.encode())).write_text("damaged")


def test_data_is_replaced_only_with_consent_and_the_store_is_only_read(site: DataSite) -> None:
    host = site.deploy_one()
    snapshot = host.save("one")
    host.write("two")
    before, record = read_stamps(site.root / "store"), host.record
    with raises_failure("has data, which was not replaced"):
        host.restore(snapshot, "refuse")
    with raises_failure("restic restore"):
        host.restore(dict(snapshot, id="0" * 64))
    assert (host.read(), host.record) == ("two", record)
    former = host.restore(snapshot)
    assert (host.read(), read_tree(Path(former)), read_stamps(site.root / "store")) == ("one", {"rows": "two"}, before)


def test_a_linked_directory_is_restored_at_its_target_with_parents_that_all_may_enter(site: DataSite) -> None:
    host = site.deploy_one()
    snapshot = host.save("one")
    shutil.rmtree(host.data)
    host.data.symlink_to("disk/deep/data")
    os.umask(0o077)
    assert host.restore(snapshot, "refuse") == ""
    assert (read_tree(host.home / "disk/deep/data"), read_access(host.home / "disk")[2]) == ({"rows": "one"}, 0o755)


@pytest.mark.parametrize("verb", ["probe", "restore"])
def test_a_bare_mount_point_is_refused(site: DataSite, verb: str) -> None:
    host = site.deploy_one()
    snapshot = host.save("one")
    write_tree(host.home, {"fstab": f"LABEL=x {host.data}/ ext4 nofail 0 2\n"})
    with raises_failure("is not mounted"):
        host.run(verb, host.request(snapshot))


class TestTheMark:
    def test_a_restore_begins_a_generation_and_counts_as_the_last_success(self, site: DataSite) -> None:
        site.clock.now += 0.5
        host = site.deploy_one()
        snapshot = host.save("one")
        shutil.rmtree(host.data)
        with raises_failure("missing or empty"):
            host.run("save")
        write_tree(host.home, {"records/db.json": json.dumps(dict(host.record, time=1))})
        now_ms = round(1000 * site.clock.now)
        host.restore(snapshot)
        mark = host.record["marks"]["bm4"]
        assert (mark["generation"], mark["timeMs"], mark["restoredId"]) == (now_ms, snapshot["timeMs"], snapshot["id"])
        assert not {"formerHost", "formerSource"} & set(mark)
        assert (repr(host.record["time"]), host.record["error"]) == (str(snapshot["timeMs"])[:-3], "")

    @pytest.mark.parametrize("claimed, later_ms", [(None, 0), ("bm4", 7), ("bm5", 7)])
    def test_the_generation_follows_the_snapshot_and_all_claims_whatever_the_clock_says(
        self, site: DataSite, claimed: Optional[str], later_ms: int
    ) -> None:
        snapshot = site.deploy_one("bm4").save("one")
        host = site.deploy_one("bm5")
        if claimed is not None:
            site.add_claim(claimed, snapshot["timeMs"] + later_ms)
        site.clock.now = 1000
        host.restore(snapshot)
        assert host.record["marks"]["bm5"]["generation"] == snapshot["timeMs"] + later_ms + 1

    @pytest.mark.parametrize(
        "hosts, owner, former", [("bm5", None, "bm4"), ("bm5", "bm3", "bm3"), ("bm5 bm4", "bm4", None)]
    )
    def test_a_directory_moves_only_from_a_host_that_is_no_longer_declared(
        self, site: DataSite, hosts: str, owner: Optional[str], former: Optional[str]
    ) -> None:
        snapshot = site.deploy_one("bm4").save("one")
        host = site.deploy(*hosts.split())[0]
        host.run("restore", dict(host.request(dict(snapshot, owner=owner)), source="ignored"))
        assert host.record["marks"]["bm5"].get("formerHost") == former

    @pytest.mark.parametrize("source", [None, "db#data#2"])
    def test_a_volume_remembers_its_former_id_and_its_instance(self, site: DataSite, source: Optional[str]) -> None:
        old, new = site.deploy("bm4", "bm5", has_volumes=True)
        old.volumes[VOLUME] = "first"
        request = new.request(old.save("one", VOLUME), source=source or VOLUME)
        if source is None:
            del request["source"]
        new.run("restore", request)
        mark = new.record["marks"][source or VOLUME]
        assert (mark["formerSource"], mark["instance"], mark.get("formerHost")) == (VOLUME, "first", None)


class TestFilesUnderTheIdOfAVolume:
    """With `keep`, they stay unless they are older than the snapshot, or were given up."""

    @pytest.fixture(autouse=True)
    def saved_volume(self, site: DataSite) -> None:
        self.own, self.other = site.deploy("bm4", "bm5", has_volumes=True)
        self.own.volumes[VOLUME] = "first"
        self.snapshot = self.own.save("saved", VOLUME)

    def keeps(self, target: Host, **changes: object) -> bool:
        target.write("present", VOLUME)
        former = target.restore({**self.snapshot, **changes}, "keep", VOLUME)
        assert (former is None) == (target.read(VOLUME) == "present")
        assert target.record["marks"][VOLUME]["restoredId"] == self.snapshot["id"]
        return former is None

    def test_the_host_that_made_the_snapshot_keeps_them(self) -> None:
        assert self.keeps(self.own, timeMs=self.snapshot["timeMs"] + 1)

    @pytest.mark.parametrize("later_ms, expected", [(-1, True), (0, True), (1, False)])
    def test_a_later_snapshot_of_another_host_replaces_them(self, later_ms: int, expected: bool) -> None:
        self.own.repository.rename(self.other.repository)
        assert self.keeps(self.own, host="bm5", timeMs=self.snapshot["timeMs"] + later_ms) is expected

    def test_a_later_claim_replaces_them(self, site: DataSite) -> None:
        site.add_claim(VOLUME, 1)
        assert not self.keeps(self.own)

    @pytest.mark.parametrize(
        "host, claim, generation, expected",
        [
            ("bm5", 0, "0", True),
            ("bm4", 5, "5", True),
            ("bm5", 5, "5", False),
            ("bm4", 6, "5", False),
            ("bm4", 4, "5", False),
            ("bm4", 1, None, False),
        ],
    )
    def test_without_a_mark_they_stay_unless_the_volume_has_been_elsewhere(
        self, site: DataSite, host: str, claim: int, generation: Optional[str], expected: bool
    ) -> None:
        self.own.lose_records()
        if claim:
            site.add_claim(VOLUME, claim)
        tags = {key: text for key, text in dict(self.snapshot["tags"], generation=generation).items() if text}
        assert self.keeps(site.hosts[host], tags=tags) is expected

    def test_an_empty_volume_is_filled(self) -> None:
        shutil.rmtree(self.own.volume(VOLUME))
        assert (self.own.restore(self.snapshot, "keep", VOLUME), self.own.read(VOLUME)) == ("", "saved")

    def test_those_of_an_interrupted_restore_are_replaced(self) -> None:
        write_tree(self.own.home, {f".pulumi-mesos-restore/{VOLUME}/moving/": ""})
        assert not self.keeps(self.own)

    def test_files_that_stay_lose_no_changes_and_need_no_snapshot(self, commands: Commands) -> None:
        os.utime(self.own.volume(VOLUME) / "rows", (2e9, 2e9))
        commands.fail("restic snapshots", "Fatal: unable to open config file")
        assert self.own.run("probe", self.own.request(self.snapshot, "keep", VOLUME)) == "0\n"


class TestTheProbe:
    @pytest.fixture(autouse=True)
    def saved_directory(self, site: DataSite) -> None:
        self.host = site.deploy_one()
        self.snapshot = self.host.save("one")

    def probe(self, **tags: object) -> int:
        return int(self.host.run("probe", self.host.request(dict(self.snapshot, tags=tags))))

    def set_disk(self, monkeypatch: pytest.MonkeyPatch, kind: str = "ext4", blocks: int = 9999) -> None:
        """With 4 MiB free."""
        home = str(self.host.home)
        mounts = {home: kind, "/": "ext4", f"{home}/data/below": "ext4", f"{home}/dat": "ext4"}
        monkeypatch.setattr(mesos_restore, "read_mounts", lambda: mounts)
        disks = {home: SimpleNamespace(f_bfree=1024, f_frsize=4096, f_blocks=blocks)}
        monkeypatch.setattr(os, "statvfs", disks.__getitem__)

    def test_it_counts_the_files_that_are_newer_than_the_snapshot(self) -> None:
        for name, later_sec in {"rows": -1, "same": 0, "sub/a": 1, "sub/b": 2}.items():
            write_tree(self.host.data, {name: ""})
            os.utime(self.host.data / name, (0, self.snapshot["timeMs"] / 1000 + later_sec))
        before = read_stamps(self.host.home)
        assert (self.probe(), read_stamps(self.host.home)) == (2, before)

    def test_a_repository_that_cannot_be_read_is_refused(self) -> None:
        write_tree(self.host.home, {"password": "another"})
        with raises_failure("the repository has a different password"):
            self.probe()

    def test_a_snapshot_must_fit_beside_the_data(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.set_disk(monkeypatch)
        self.probe(bytes=4 * MIB)
        with raises_failure(rf"needs 4\.0 MiB, but {self.host.home} has 4\.0 MiB free; make room"):
            self.probe(bytes=4 * MIB + 1)

    def test_what_an_earlier_attempt_has_left_counts_as_free(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.set_disk(monkeypatch)
        folders = ("partial", "incomplete", "damaged", "before-1")
        write_tree(self.host.spare, {f"{name}/file": b"x" * 4096 for name in folders})
        free = 4 * MIB + 3 * 512 * (self.host.spare / "partial/file").stat().st_blocks
        self.probe(bytes=free)
        with raises_failure("make room"):
            self.probe(bytes=free + 1)

    @pytest.mark.parametrize("kind, blocks", [("btrfs", 9999), ("zfs", 9999), ("fuse", 0)])
    def test_some_file_systems_cannot_tell(self, monkeypatch: pytest.MonkeyPatch, kind: str, blocks: int) -> None:
        self.set_disk(monkeypatch, kind, blocks)
        assert self.probe(bytes=5 * MIB) == self.probe()


@pytest.mark.parametrize(
    "error, reason",
    [
        ("write /data/rows: no space left on device", "^the snapshot does not fit on the disk of .*make room"),
        ('sftp: "Failure" (SSH_FX_FAILURE)', "restic restore: .*the store may be full"),
        ("connection refused", "restic restore: connection refused"),
    ],
)
def test_a_full_disk_is_told_from_a_failing_store(site: DataSite, commands: Commands, error: str, reason: str) -> None:
    host = site.deploy_one()
    snapshot = host.save("one")
    commands.fail("restic restore", error)
    with raises_failure(reason):
        host.restore(snapshot)
    assert host.read() == "one"


def test_a_disk_too_full_for_a_folder_is_named(site: DataSite, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: object) -> None:
        raise OSError(28, "No space left on device")

    host = site.deploy_one()
    snapshot = host.save("one")
    monkeypatch.setattr("mesos_restic.Repository.restore", refuse)
    with raises_failure("does not fit"):
        host.restore(snapshot)


class TestDamage:
    def save_damaged(self, site: DataSite, names: List[str]) -> Json:
        self.host = site.deploy_one()
        write_tree(self.host.data, {name: name for name in names})
        snapshot = self.host.save("intact")
        damage(self.host, *names)
        self.host.write("later")
        return self.host.request(snapshot)

    def test_it_changes_nothing_without_consent_but_offers_the_other_files(self, site: DataSite) -> None:
        request = self.save_damaged(site, ["sub/a: b", "sub/c"])
        before, record = read_tree(self.host.data), self.host.record
        write_tree(self.host.spare, {"incomplete/old": "", "damaged/old": ""})
        with raises_failure(r"cannot restore sub/a: b, sub/c \(.*incomplete; .*CONFIRM=small:data:db@bm4$"):
            self.host.run("restore", request)
        assert (read_tree(self.host.data), self.host.record) == (before, record)
        assert read_tree(self.host.spare) == {
            "incomplete/rows": "intact",
            "damaged/sub/a: b": "\0" * 8,
            "damaged/sub/c": "\0" * 5,
            "damaged.txt": "sub/a: b\nsub/c\n",
        }

    @pytest.mark.parametrize("names, shown", [("abcde", "a, b, c, d, e"), ("abcdef", "a, b, c, d, e and 1 more")])
    def test_with_consent_the_damaged_files_are_left_out_and_named(
        self, site: DataSite, names: str, shown: str
    ) -> None:
        request = self.save_damaged(site, list(names))
        lines = self.host.run("restore", dict(request, acceptsDamage=True)).splitlines()
        assert json.loads(lines[1]) == f"{shown} (listed in {self.host.spare}/damaged.txt)"
        assert read_tree(self.host.data) == {"rows": "intact"}

    def test_a_file_that_restic_has_not_even_begun_is_named_too(self, site: DataSite, commands: Commands) -> None:
        request = self.save_damaged(site, [])
        commands.fail("restic restore", "ignoring error for /données: not found\nFatal: There were 1 errors")
        assert "donn\\u00e9es" in self.host.run("restore", dict(request, acceptsDamage=True))


class TestServices:
    @pytest.fixture(autouse=True)
    def running_services(self, site: DataSite, systemd: Systemd) -> None:
        self.units = systemd.units = {name: Unit(is_active=True) for name in ("a.service", "b.service")}
        self.host = site.deploy_one(units=list(self.units))
        self.snapshot = self.host.save("one")
        self.host.write("two")

    def list_active(self) -> List[bool]:
        return [unit.is_active for unit in self.units.values()]

    def test_they_are_stopped_while_files_move(self, monkeypatch: pytest.MonkeyPatch) -> None:
        states: Dict[str, List[bool]] = {}
        monkeypatch.setattr(os, "sync", lambda: states.setdefault(self.host.read(), self.list_active()))
        self.host.restore(self.snapshot)
        assert (states, self.list_active()) == ({"two": [False, False], "one": [False, False]}, [True, True])

    def test_a_refusal_does_not_touch_them(self, systemd: Systemd) -> None:
        with raises_failure("was not replaced"):
            self.host.restore(self.snapshot, "refuse")
        assert systemd.changes == []

    @pytest.mark.parametrize("command", ["restic restore", "systemctl stop b.service"])
    def test_they_run_again_after_a_failure_that_has_changed_nothing(self, commands: Commands, command: str) -> None:
        commands.fail(command, "refused")
        with raises_failure("refused|exit status 1"):
            self.host.restore(self.snapshot)
        assert (self.host.read(), self.list_active(), read_tree(self.host.home / "holds")) == ("two", [True, True], {})

    def test_they_stay_stopped_until_an_interrupted_restore_is_finished(self, monkeypatch: pytest.MonkeyPatch) -> None:
        with monkeypatch.context() as patch, pytest.raises(TypeError):
            patch.setattr(os, "rename", None)
            self.host.restore(self.snapshot)
        assert self.list_active() == [False, False]
        assert "ConditionPathExists" in "".join(read_tree(self.host.home / "units").values())
        assert not self.host.inspect()["hasData"]
        with raises_failure("was interrupted; run it again"):
            self.host.run("save")
        self.host.restore(self.snapshot, "refuse")
        assert (self.host.read(), self.list_active()) == ("one", [True, True])
