"""A backup removes older snapshots only after the new one is stored and checked, or to make room."""

import os
from typing import List

import mesos_save
import pytest
from data_site import DataSite, Host, raises_failure
from fake_commands import Commands
from fake_restic import digest
from folders import read_tree

FULL = "Fatal: unable to save snapshot: no space left on device"


def list_sizes(host: Host) -> List[int]:
    return [int(one["tags"]["bytes"]) for one in host.list_snapshots()]


def list_shares(commands: Commands) -> List[str]:
    return [line.rpartition("=")[2] for line in commands.list_calls("restic check")]


def save_three(site: DataSite, keep: int) -> Host:
    """And then deploys this retention."""
    host = site.deploy_one()
    for text in ("1", "22", "333"):
        host.save(text)
    host.write("4444")
    return site.deploy_one(keep=keep)


def test_expired_snapshots_go_with_their_data(site: DataSite) -> None:
    host = save_three(site, keep=2)
    host.run("save")
    assert list_sizes(host) == [3, 4]
    assert sorted(read_tree(host.repository / "data").values()) == ["333", "4444"]


@pytest.mark.parametrize("action", ["unlock", "backup"])
def test_a_failed_backup_removes_nothing_and_is_no_success(site: DataSite, commands: Commands, action: str) -> None:
    host = save_three(site, keep=1)
    metrics = read_tree(host.home / "metrics")
    commands.fail(f"restic {action}", "refused", times=1)
    with raises_failure(f"restic {action}: refused; earlier snapshots are kept"):
        host.run("save")
    assert (list_sizes(host), read_tree(host.home / "metrics")) == ([1, 2, 3], metrics)
    assert host.record["error"].endswith("refused")


def test_a_failed_backup_leaves_no_claim_of_its_host(site: DataSite) -> None:
    host = site.deploy_one(before={"command": "exit 1", "timeoutSec": 60})
    host.write("one")
    with raises_failure("the command `before` failed"):
        host.run("save")
    assert not site.entry.exists()


def test_a_pruning_that_fails_is_reported(site: DataSite, commands: Commands) -> None:
    host = save_three(site, keep=1)
    commands.fail("restic forget --prune", "refused")
    with raises_failure("restic forget: refused"):
        host.run("save")
    assert (list_sizes(host), host.record["error"][-7:]) == ([1, 2, 3, 4], "refused")


@pytest.mark.parametrize(
    "size, shares", [(0, "1/1 1/1 1/1"), (10, "1/1 1/1 1/1"), (11, "1/2 2/2 1/2"), (400, "1/30 2/30 3/30")]
)
def test_the_shares_of_a_repository_are_read_in_turn(
    site: DataSite, commands: Commands, monkeypatch: pytest.MonkeyPatch, size: int, shares: str
) -> None:
    monkeypatch.setattr(mesos_save, "SHARE_BYTES", 10)
    host = site.deploy_one()
    for _ in range(3):
        host.save("x" * size)
    assert list_shares(commands) == shares.split()


@pytest.mark.parametrize("size, share", [(2**30, "1/1"), (2**30 + 1, "1/2")])
def test_a_share_is_a_gibibyte(site: DataSite, commands: Commands, size: int, share: str) -> None:
    backup = mesos_save.Backup(site.deploy_one().settings, [], False)
    backup.saved = {"a": size - 1, "b": 1}
    commands.fail("restic check", "damaged")
    backup.check_and_prune()
    assert list_shares(commands) == [share]


def test_a_damaged_share_stops_the_pruning_and_is_read_until_it_is_repaired(
    site: DataSite, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mesos_save, "SHARE_BYTES", 1)
    host = site.deploy_one(keep=1)
    host.save("22")
    commands.fail("restic check", "Fatal: repository contains errors", times=2)
    for text in ("333", "4444"):
        host.write(text)
        with raises_failure("failed its check, so nothing was pruned: .*contains errors"):
            host.run("save")
    assert list_sizes(host) == [2, 3, 4]
    assert 'mesos_data_backup_check_failed{data="db"} 1\n' in read_tree(host.home / "metrics").popitem()[1]
    for text in ("55555", "55555"):
        host.save(text)
    assert (list_sizes(host), list_shares(commands)) == ([5], ["1/2", "2/3", "2/3", "2/3", "3/5"])
    assert read_tree(host.home / "metrics")["mesos_data_backup_db.prom"].splitlines()[1::2] == [
        f'mesos_data_backup_last_success_timestamp_seconds{{data="db"}} {host.record["time"]}',
        'mesos_data_backup_check_failed{data="db"} 0',
    ]


class TestInAFullStore:
    def test_snapshots_that_have_not_expired_stay(self, site: DataSite, commands: Commands) -> None:
        host = save_three(site, keep=3)
        commands.fail("restic backup", FULL, times=1)
        with raises_failure("no space left on device; enlarge the store, or lower `keep`"):
            host.run("save")
        assert list_sizes(host) == [1, 2, 3]

    def test_a_lower_retention_makes_room(self, site: DataSite, commands: Commands) -> None:
        host = save_three(site, keep=2)
        commands.fail("restic backup", FULL, times=1)
        host.run("save")
        assert (list_sizes(host), host.record["error"]) == ([3, 4], "")
        assert len(list(host.repository.glob("reserve-*/filler"))) == 4

    def test_it_is_reported_if_that_is_not_enough(self, site: DataSite, commands: Commands) -> None:
        host = save_three(site, keep=1)
        commands.fail("restic backup", FULL, times=2)
        with raises_failure("enlarge the store"):
            host.run("save")
        assert list_sizes(host) == [3]

    def test_the_second_attempt_is_the_last(
        self, site: DataSite, commands: Commands, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        host = save_three(site, keep=1)
        monkeypatch.setattr(mesos_save.Backup, "make_room", lambda _: True)
        commands.fail("restic backup", FULL, times=2)
        with raises_failure("enlarge the store"):
            host.run("save")

    def test_a_failure_to_make_room_is_reported_too(self, site: DataSite, commands: Commands) -> None:
        host = save_three(site, keep=1)
        commands.fail("restic backup", FULL, times=1)
        commands.fail("restic forget", "refused")
        with raises_failure("restic forget: refused; .*enlarge the store"):
            host.run("save")
        assert len(list(host.repository.glob("reserve-*/filler"))) == 4

    def test_a_damaged_repository_is_not_pruned(self, site: DataSite, commands: Commands) -> None:
        host = save_three(site, keep=1)
        (host.repository / "data" / digest(b"333")).write_text("damaged")
        with raises_failure("failed its check"):
            host.run("save")
        commands.fail("restic backup", FULL, times=1)
        with raises_failure("enlarge the store"):
            host.run("save")
        assert list_sizes(host) == [1, 2, 3, 4]

    @pytest.mark.parametrize("loss", ["records", "series"])
    def test_data_that_does_not_continue_its_series_prunes_only_its_own_snapshots(
        self, site: DataSite, commands: Commands, loss: str
    ) -> None:
        host = save_three(site, keep=2)
        if loss == "records":
            host.lose_records()
        else:
            site.add_claim("bm4", int(1000 * site.clock.now))
        for _ in range(2):
            with raises_failure("saved separately"):
                host.run("save")
        site.deploy_one(keep=1)
        commands.fail("restic backup", FULL, times=1)
        host.write("55555")
        with raises_failure("saved separately"):
            host.run("save")
        assert list_sizes(host) == [1, 2, 3, 5]

    def test_a_check_that_cannot_begin_is_no_damage_and_room_is_made(self, site: DataSite, commands: Commands) -> None:
        host = save_three(site, keep=1)
        commands.fail("restic check", "Fatal: unable to create lock in backend: no space left on device")
        host.run("save")
        assert (list_sizes(host), host.record["checkError"]) == ([4], "")

    def test_the_claim_of_a_restore_takes_the_place_of_a_reserve(
        self, site: DataSite, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        host = site.deploy_one()
        host.restore(host.save("one"))
        rename = os.rename

        def rename_if_there_is_room(source: str, target: str) -> None:
            if len(list(host.repository.glob("reserve-*"))) == 4:
                raise OSError(28, "No space left on device")
            rename(source, target)

        monkeypatch.setattr(os, "rename", rename_if_there_is_room)
        host.run("claim", {"sources": ["bm4"]})
        assert [len(list(site.entry.glob(one))) for one in ("bm4/reserve-*", ".series/bm4@*")] == [3, 1]
