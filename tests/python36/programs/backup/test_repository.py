"""Answers of restic that cannot be had on request: other versions, unreadable files, and half-done work."""

import json
from typing import List, Type

import pytest
from data_site import DataSite, raises_failure
from fake_commands import Answer, Call, Commands
from fake_restic import answer_restic
from folders import read_tree, write_tree
from mesos_restic import Repository
from mesos_stores import StoreError


@pytest.mark.parametrize("text, reason", [("restic 0.9.6 compiled", "restic 0.9.6 reports"), ("?", "its version")])
def test_a_restic_that_may_hide_incomplete_snapshots_is_refused(
    site: DataSite, commands: Commands, text: str, reason: str
) -> None:
    commands.answer("restic version", Answer(text))
    with raises_failure(f"{reason}.*install restic 0.14"):
        site.deploy_one().run("save")


@pytest.mark.parametrize(
    "version, flags",
    [
        ("0.10.0", ["--verify"]),
        ("0.12.0", ["--verify"]),
        ("0.12.1", []),
        ("0.14.0", ["--repository-version=1"]),
        ("v0.15.0", ["--repository-version=1", "--sparse"]),
    ],
)
def test_each_version_gets_the_flags_that_it_needs(
    site: DataSite, commands: Commands, version: str, flags: List[str]
) -> None:
    commands.answer("restic version", Answer(f"restic {version} compiled"))
    host = site.deploy_one()
    host.restore(host.save("one"))
    assert [flag for flag in ("--verify", "--repository-version=1", "--sparse") if commands.list_calls(flag)] == flags


@pytest.mark.parametrize("item, is_kept", [("rows", False), (None, False), ("deleted-meanwhile", True)])
def test_an_incomplete_snapshot_is_discarded_unless_the_app_has_deleted_the_file(
    site: DataSite, commands: Commands, item: str, is_kept: bool
) -> None:
    def answer(call: Call) -> Answer:
        report = "Warning\n" if item is None else json.dumps({"message_type": "error", "item": item})
        whole = answer_restic(call)
        return whole._replace(code=3, err=report) if "backup" in call.args else whole

    host = site.deploy_one(keep=1)
    good = host.save("one")
    commands.programs["restic"] = answer
    if is_kept:
        host.run("save")
    else:
        with raises_failure("cannot read .*, so the snapshot was discarded"):
            host.run("save")
    (snapshot,) = host.list_snapshots()
    assert (snapshot != good) is is_kept


@pytest.mark.parametrize("answer", [Answer(), Answer('{"snapshot_id":"abc"}', 1)])
def test_a_backup_needs_both_a_snapshot_and_a_good_exit_status(
    site: DataSite, commands: Commands, answer: Answer
) -> None:
    commands.answer("restic backup", answer)
    with raises_failure(f"restic backup: exit status {answer.code}"):
        site.deploy_one().save("one")


@pytest.mark.parametrize(
    "answer",
    [
        Answer(code=1, err="ignoring error for /rows: broken\nsignal interrupt received"),
        Answer(code=1, err="ignoring error for /: broken\nFatal: There were 1 errors"),
        Answer(code=1, err="Fatal: There were 1 errors"),
        Answer(code=0, err="ignoring error for /rows: no space left on device"),
    ],
)
def test_a_restore_that_has_not_finished_is_no_damage_to_consent_to(
    site: DataSite, commands: Commands, answer: Answer
) -> None:
    host = site.deploy_one()
    snapshot = host.save("one")
    commands.answer("restic restore", answer)
    with raises_failure("restic restore|does not fit"):
        host.run("restore", dict(host.request(snapshot), acceptsDamage=True))
    assert host.read() == "one"


@pytest.mark.parametrize(
    "version, keep, prunings",
    [("0.11.9", 2, "whole"), ("0.11.9", 1, "whole"), ("0.12.0", 2, "unused"), ("0.12.0", 1, "unused whole")],
)
def test_room_is_made_without_stale_locks_and_first_in_the_way_that_needs_none(
    site: DataSite, commands: Commands, version: str, keep: int, prunings: str
) -> None:
    commands.answer("restic version", Answer(f"restic {version} compiled"))
    host = site.deploy_one()
    for text in ("one", "two"):
        host.save(text)
    commands.log.clear()
    assert Repository(dict(host.settings, keep=keep), "bm4").free_space(["bm4"]) is (keep == 1)
    unlock, _, *rest = commands.log
    assert unlock.endswith(" unlock")
    assert ["unused" if "--max-repack-size=1" in line else "whole" for line in rest] == prunings.split()


@pytest.mark.parametrize("error", [OSError, StoreError])
def test_reserves_that_no_longer_fit_are_no_error(
    site: DataSite, monkeypatch: pytest.MonkeyPatch, error: Type[Exception]
) -> None:
    def refuse(*_: object) -> None:
        raise error("No space left on device")

    host = site.deploy_one()
    host.save("one")
    monkeypatch.setattr(Repository, "hold_reserves", refuse)
    assert not Repository(host.settings, "bm4").free_space(["bm4"])
    assert list(host.repository.glob("reserve-*")) == []


def test_the_password_is_encrypted_anew_for_new_recipients_only(site: DataSite, commands: Commands) -> None:
    for recipient in ("first", "first", "second"):
        site.recipient = recipient
        host = site.deploy_one()
        host.save("one")
    (folder,) = host.repository.glob("password-*")
    assert ("second" in read_tree(folder)["password.age"], len(commands.list_calls("age"))) == (True, 2)


def test_a_repository_whose_creation_was_interrupted_is_empty_and_is_created_again(site: DataSite) -> None:
    host = site.deploy_one()
    write_tree(host.repository, {"data/": ""})
    assert (host.list_snapshots(), Repository(host.settings, "bm4").free_space(["bm4"])) == ([], False)
    assert not host.save("one")["isApart"]


def test_the_key_of_a_bucket_is_not_on_the_command_line(site: DataSite, commands: Commands) -> None:
    commands.answer("systemctl show-environment", Answer(""))
    write_tree(site.root, {"key.ini": "[default]\naws_access_key_id = id\naws_secret_access_key = 100%secret\n"})
    s3 = {"endpoint": "https://s3.invalid", "region": "r", "keyFile": "key.ini"}
    repository = Repository(site.deploy_one(to="s3://bucket/site/", s3=s3).settings, "bm5")
    assert repository.options == ["-r", "s3:https://s3.invalid/bucket/site/restic/small/db/bm5"]
    assert repository.environment["AWS_SECRET_ACCESS_KEY"] == "100%secret"


def test_a_store_on_another_machine_is_reached_with_the_same_ssh_as_its_folders(site: DataSite) -> None:
    settings = site.deploy_one(to="ssh://keeper@store.invalid:2222/srv", sshOptions=["-i", "key"]).settings
    _, location, _, command = Repository(settings, "bm4").options
    assert location == "sftp:store.invalid:/srv/restic/small/db/bm4"
    assert command.endswith("BatchMode=yes -o ConnectTimeout=10 -i key -p 2222 keeper@store.invalid -s sftp")
