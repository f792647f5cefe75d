"""Which series a backup extends: only data that continues a series may add to it, or prune it."""

import shutil
from typing import List, Tuple

import pytest
from data_site import DataSite, Host, raises_failure
from fake_commands import Commands
from folders import read_stamps, write_tree

DATA, WAL = "db#data#1", "db#wal#1"


def list_series(host: Host) -> List[Tuple[object, bool, str]]:
    """Owner, whether it is apart, and size of each snapshot."""
    return [(one.get("owner", one["source"]), one["isApart"], one["tags"]["bytes"]) for one in host.list_snapshots()]


def save_apart(host: Host, text: str) -> None:
    host.write(text)
    with raises_failure(f"saved separately; .*--replace db@{host.name}, .*=small:empty:db@{host.name};"):
        host.run("save")


def test_a_first_backup_begins_a_series_and_is_recorded(site: DataSite) -> None:
    host = site.deploy_one()
    host.write("one")
    started = int(site.clock.now)
    output = host.run("save")
    (snapshot,) = host.list_snapshots()
    assert output == f"{host.data}: snapshot {snapshot['id'][:8]}\n"
    assert (snapshot["timeMs"], snapshot["tags"]["generation"], snapshot["isApart"]) == (1000 * started, "0", False)
    assert (host.record["time"], host.record["error"], host.record["volumes"]) == (started, "", {})
    assert host.record["marks"]["bm4"]["timeMs"] == snapshot["timeMs"]
    assert (site.entry / f".hosts/bm4@{started}").exists()


def test_a_snapshot_follows_the_last_one_whatever_the_clock_says(site: DataSite) -> None:
    host = site.deploy_one()
    first = host.save("one")
    site.clock.now = 1000
    assert host.save("two")["timeMs"] == first["timeMs"] + 1


def test_a_host_whose_first_snapshot_was_not_recorded_still_has_its_series(site: DataSite, commands: Commands) -> None:
    host = site.deploy_one()
    host.write("one")
    commands.fail("restic backup", "killed", times=1)
    with raises_failure("killed"):
        host.run("save")
    assert host.record["marks"]["bm4"]["timeMs"] == 0
    site.add_snapshot("bm4", site.clock.now - 1)
    assert not host.save("two")["isApart"]


def test_a_reinstalled_host_saves_apart_until_its_data_is_restored(site: DataSite) -> None:
    host = site.deploy_one(keep=1)
    good = host.save("good")
    host.lose_records()
    for text in ("x", "xx"):
        save_apart(host, text)
    assert list_series(host) == [("bm4", False, "4"), ("bm4", True, "2")]
    assert "generation" not in host.list_snapshots()[-1]["tags"]
    assert (host.record["time"], host.record["marks"]) == (0, {})
    host.take(good)
    assert host.inspect()["restoredId"] == good["id"]
    host.save("restored")
    assert list_series(host) == [("bm4", True, "2"), ("bm4", False, "8")]
    assert (host.record["error"], host.inspect()["restoredId"]) == ("", None)


def test_a_claim_alone_shows_that_there_is_a_series(site: DataSite) -> None:
    site.add_claim("bm4", 1)
    save_apart(site.deploy_one(), "fresh")


def test_an_empty_directory_whose_series_exists_awaits_a_restore(site: DataSite) -> None:
    host = site.deploy("bm4", "bm5")[0]
    host.save("one")
    host.lose_records()
    shutil.rmtree(host.data)
    with raises_failure("missing or empty, and awaits a restore; run restore --data db"):
        host.run("save")


def test_a_backup_publishes_the_claim_that_a_restore_could_not(site: DataSite) -> None:
    host = site.deploy_one()
    host.restore(host.save("one"))
    generation = host.save("two")["tags"]["generation"]
    assert (site.entry / f".series/bm4@{generation}").exists()


def test_new_files_take_the_series_over_on_request_and_the_old_disk_cannot_take_it_back(site: DataSite) -> None:
    host = site.deploy_one()
    host.save("old")
    (host.home / "records").rename("old-records")
    host.write("fresh")
    started_ms = 1000 * site.clock.now
    host.run("start-over")
    assert int(host.list_snapshots()[-1]["tags"]["generation"]) == started_ms
    host.lose_records()
    shutil.move("old-records", str(host.home / "records"))
    save_apart(host, "old")
    assert list_series(host) == [("bm4", False, "3"), ("bm4", False, "5"), ("bm4", True, "3")]


def test_data_that_continues_its_series_does_not_start_over(site: DataSite) -> None:
    host = site.deploy_one()
    host.save("one")
    host.run("start-over")
    assert [one["tags"]["generation"] for one in host.list_snapshots()] == ["0", "0"]


class TestOnANewHost:
    @pytest.fixture(autouse=True)
    def replaced_host(self, site: DataSite) -> None:
        self.old = site.deploy_one("bm4")
        self.snapshot = self.old.save("old")
        self.new = site.deploy_one("bm5")
        self.new.write("fresh")

    def test_files_are_saved_apart_until_they_are_accepted(self) -> None:
        save_apart(self.new, "fresh")
        self.new.run("start-over")
        assert list_series(self.new) == [("bm5", False, "3"), ("bm5", True, "5"), ("bm5", False, "5")]

    @pytest.mark.parametrize("claim_later_ms", [None, 7])
    def test_accepted_files_follow_the_former_series_whatever_the_clock_says(
        self, site: DataSite, claim_later_ms: int
    ) -> None:
        last_ms = self.snapshot["timeMs"] + (claim_later_ms or 0)
        if claim_later_ms is not None:
            site.add_claim("bm4", last_ms)
        site.clock.now = 1000
        self.new.run("start-over")
        newest = self.new.list_snapshots()[-1]
        assert [newest["timeMs"], int(newest["tags"]["generation"])] == [last_ms + 1] * 2

    @pytest.mark.parametrize("is_readable", [True, False])
    def test_accepted_files_count_as_never_saved_until_they_are(self, commands: Commands, is_readable: bool) -> None:
        if not is_readable:
            (self.old.repository / "config").write_text("another")
        commands.fail("restic backup", "killed")
        with raises_failure("killed"):
            self.new.run("start-over")
        assert self.new.record["marks"]["bm5"]["timeMs"] == 0

    def test_an_unreadable_repository_stops_the_backup_until_the_files_are_accepted(self) -> None:
        (self.old.repository / "config").write_text("another")
        with raises_failure("bm4: restic snapshots: the repository has a different password"):
            self.new.run("save")
        assert not self.new.repository.exists()
        self.new.run("start-over")
        assert ": snapshot " in self.new.run("save")

    def test_one_of_several_hosts_begins_its_own_directory(self, site: DataSite) -> None:
        site.deploy("bm5", "bm6")
        assert self.new.save("fresh")["tags"]["generation"] == "0"

    def test_the_old_host_writes_nothing_more(self, site: DataSite) -> None:
        self.new.take(self.snapshot)
        before = read_stamps(site.root / "store")
        with raises_failure("bm4 no longer writes to the site's backups"):
            self.old.run("save")
        assert read_stamps(site.root / "store") == before

    def test_the_old_host_that_is_declared_again_saves_apart(self, site: DataSite) -> None:
        self.new.take(self.snapshot)
        site.deploy("bm4")
        save_apart(self.old, "stale")
        assert self.old.inspect()["isGivenUp"]


def test_an_old_host_does_not_even_run_its_command(site: DataSite) -> None:
    host = site.deploy_one(before={"command": "touch ran", "timeoutSec": 60})
    host.write("one")
    site.add_deployment(int(site.clock.now) + 1, "bm5")
    with raises_failure("no longer writes"):
        host.run("save")
    assert not (host.data / "ran").exists()


class TestVolumes:
    @pytest.fixture(autouse=True)
    def saved_instance(self, site: DataSite) -> None:
        self.old, self.new = site.deploy("bm4", "bm5", has_volumes=True, keep=1)
        self.old.volumes = {DATA: "first", WAL: "first"}
        self.old.write("log", WAL)
        self.old.save("rows", DATA)
        self.data, self.wal = self.old.list_snapshots()

    def test_those_of_one_run_have_one_time_and_are_listed_for_status(self, commands: Commands) -> None:
        assert (self.data["source"], self.wal["source"], self.data["timeMs"]) == (DATA, WAL, self.wal["timeMs"])
        volumes = {source: {"path": str(self.old.volume(source)), "generation": 0} for source in (DATA, WAL)}
        assert self.old.record["volumes"] == volumes
        assert commands.list_calls("restic unlock") == []

    def test_a_restored_instance_keeps_its_label_also_for_a_new_volume(self) -> None:
        self.new.take(self.data, DATA)
        self.new.volumes.update({"db#new#1": self.new.volumes[DATA], "db#data#2": "second"})
        for source in ("db#new#1", "db#data#2"):
            self.new.save("new", source)
        labels = {one["source"]: one["tags"]["instance"] for one in self.new.list_snapshots() if one["host"] == "bm5"}
        assert labels == {DATA: "first", "db#new#1": "first", "db#data#2": "second"}

    @pytest.mark.parametrize("new_id", [DATA, "db#data#2"])
    def test_one_that_was_restored_elsewhere_is_neither_saved_nor_pruned(self, new_id: str) -> None:
        self.new.take(self.data, new_id)
        assert f"{DATA}: not saved, because it was given up" in self.old.run("save")
        assert [one for one in self.old.list_snapshots() if one["source"] == DATA] == [self.data]
        given_up = {"path": str(self.old.volume(DATA)), "generation": 0, "isGivenUp": True}
        assert self.old.record["volumes"][DATA] == given_up
        shutil.rmtree(self.old.volume(DATA))
        self.old.run("save")
        assert list(self.old.record["volumes"]) == [WAL]

    def test_unknown_files_under_a_known_id_are_saved_apart(self) -> None:
        self.old.lose_records()
        with raises_failure("saved separately"):
            self.old.run("save")
        assert [one["isApart"] for one in self.old.list_snapshots()] == [False, False, True, True]
        assert self.old.record["volumes"] == {}

    def test_a_failure_does_not_keep_the_others_from_being_saved(self, commands: Commands) -> None:
        commands.fail(f"restic backup --host={DATA}", "refused")
        before = self.old.record["time"]
        with raises_failure("refused; earlier snapshots are kept"):
            self.old.run("save")
        data, wal = self.old.list_snapshots()
        assert (data, wal["timeMs"] > self.wal["timeMs"], self.old.record["time"]) == (self.data, True, before)

    def test_they_do_not_start_over_while_their_repository_cannot_be_read(self) -> None:
        self.old.lose_records()
        (self.old.repository / "config").write_text("another")
        with raises_failure("^[^;]*the repository has a different password; [^;]*; earlier snapshots are kept$"):
            self.old.run("start-over")
        assert self.old.record["marks"] == {}

    def test_a_host_without_any_has_nothing_to_report_but_leaves_its_claim(self, site: DataSite) -> None:
        self.old.volumes.clear()
        write_tree(self.old.home, {"records/db.json": '{"time": 5, "error": "x", "checkError": "y", "marks": {}}'})
        for host in (self.old, self.new):
            host.run("save")
            assert (host.record["time"], host.record["error"], host.record["checkError"]) == (0, "", "")
            assert (host.home / "metrics/mesos_data_backup_db.prom").read_text() == ""
        assert len(list(site.entry.glob(".hosts/bm5@*"))) == 1


@pytest.mark.parametrize("hosts, was_saved", [("bm4", False), ("bm4", True), ("bm4 bm5", True)])
def test_a_directory_that_should_have_files_must_not_be_empty(site: DataSite, hosts: str, was_saved: bool) -> None:
    host = site.deploy(*hosts.split(), exclude=["cache"])[0]
    snapshots = [host.save("one")] if was_saved else []
    shutil.rmtree(host.data, ignore_errors=True)
    write_tree(host.data, {"cache/a": "", "lost+found/b": "", "empty/": ""})
    with raises_failure("missing or empty, apart from excluded files"):
        host.run("save")
    assert host.list_snapshots() == snapshots


def test_data_without_an_entry_may_be_empty_until_it_has_been_saved(site: DataSite) -> None:
    host = site.deploy_one(mayBeEmpty=True)
    assert (host.run("save"), host.record["error"]) == ("", "")
    host.save("one")
    shutil.rmtree(host.data)
    with raises_failure("missing or empty"):
        host.run("save")


def test_one_of_several_hosts_may_never_have_had_files(site: DataSite) -> None:
    host = site.deploy("bm4", "bm5", before={"command": "exit 1", "timeoutSec": 60})[0]
    assert (host.run("save"), host.record["error"]) == ("", "")


@pytest.mark.parametrize("name", ["bm4/data", "store"])
def test_nothing_is_saved_from_or_to_a_bare_mount_point(site: DataSite, name: str) -> None:
    host = site.deploy_one()
    write_tree(host.home, {"data/rows": "", "units/a.wants/a.mount": f"[Mount]\nWhere = {site.root}/{name}\n"})
    with raises_failure(f"{name} is not mounted"):
        host.run("save")
    assert (f"{name} is not mounted" in host.record["error"], (site.root / "store").exists()) == (True, False)
