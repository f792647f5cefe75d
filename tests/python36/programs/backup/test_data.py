"""The verbs of mesos_data.py, the command `before`, and what a host finds on its disks."""

import json
import os
import pwd
import stat
import subprocess
from pathlib import Path
from typing import Any, List

import mesos_data
import pytest
from data_site import DataSite, Host, Json, raises_failure
from fake_commands import Answer, Call, Commands
from fake_restic import answer_restic
from folders import Mount, is_locked, read_access, read_tree, write_tree
from mesos_save import run_command


@pytest.mark.parametrize("verb", ["save", "start-over", "claim"])
def test_a_rehearsal_writes_nothing(site: DataSite, verb: str) -> None:
    host = site.deploy_one(isReadOnly=True)
    host.write("one")
    with raises_failure("belongs to a rehearsal"):
        host.run(verb, {"sources": []})
    assert not site.entry.exists()


def test_a_backup_excludes_all_others_of_the_host_and_a_restore_those_of_its_entry(
    site: DataSite, commands: Commands
) -> None:
    host, locks = site.deploy_one(), {}

    def note_locks(call: Call) -> Answer:
        locks["".join(call.args[2:3])] = [is_locked(host.home / f"records/{name}.lock") for name in (".host", "db")]
        return answer_restic(call)

    commands.programs["restic"] = note_locks
    host.restore(host.save("one"))
    assert (locks["backup"], locks["forget"], locks["restore"]) == ([True, True], [True, True], [False, True])
    assert read_access(host.home / "records")[2] == 0o700


def test_a_record_reaches_the_disk_whole_and_a_spoilt_one_counts_as_lost(site: DataSite, syncs: List[str]) -> None:
    host = site.deploy_one()
    (host.home / "metrics").rmdir()
    host.save("one")
    assert syncs[-2:] == [f"{host.home}/records/db.json.new", f"{host.home}/records"]
    assert not (host.home / "metrics").exists()
    write_tree(host.home, {"records/db.json": "{"})
    assert not host.inspect()["isKnown"]


def test_a_first_failure_raises_an_alert(site: DataSite) -> None:
    host = site.deploy_one()
    with raises_failure("missing or empty"):
        host.run("save")
    assert 'timestamp_seconds{data="db"} 0\n' in read_tree(host.home / "metrics")["mesos_data_backup_db.prom"]


def test_an_inspection_tells_known_data_from_new_and_from_given_up_data(site: DataSite) -> None:
    host = site.deploy_one()

    def inspect() -> List[Any]:
        place = host.inspect()
        return [place.get(key) for key in ("hasData", "isKnown", "isGivenUp")]

    assert inspect() == [False, False, False]
    host.write("one")
    assert inspect() == [True, False, False]
    host.run("save")
    assert inspect() == [True, True, False]
    site.add_claim("bm4", 1)
    assert inspect() == [True, False, True]
    write_tree(host.home, {"fstab": f"server:/ {site.root}/store nfs\n"})
    assert inspect() == [True, True, None]
    write_tree(host.home, {"fstab": f"# server:/ {site.root}/store nfs\nLABEL=x {host.data} ext4\n"})
    with raises_failure("data is not mounted"):
        inspect()


def test_an_inspection_does_without_a_repository_that_cannot_be_read(site: DataSite) -> None:
    host = site.deploy_one()
    host.save("one")
    site.add_deployment(int(site.clock.now), "bm5")
    write_tree(site.entry, {"bm5/config": "another"})
    assert ("isGivenUp" in host.inspect(), host.inspect()["isKnown"]) == (False, True)


def test_a_claimed_volume_is_recorded_for_status_beside_the_others(site: DataSite) -> None:
    host = site.deploy_one(has_volumes=True)
    host.volumes["db#1"] = "first"
    host.take(host.save("one", "db#1"), "db#2")
    generation = host.record["marks"]["db#2"]["generation"]
    assert {source: one["generation"] for source, one in host.record["volumes"].items()} == {
        "db#1": 0,
        "db#2": generation,
    }
    assert [place["formerSource"] for place in json.loads(host.run("inspect"))] == ["db#1", "db#1"]


def test_a_claim_that_is_refused_uses_up_no_reserve(site: DataSite) -> None:
    host = site.deploy_one()
    host.take(host.save("one"))
    assert host.record["volumes"] == {}
    site.add_deployment(int(site.clock.now), "bm5")
    with raises_failure("no longer writes"):
        host.run("claim", {"sources": ["bm4"]})
    assert len(list(host.repository.glob("reserve-*"))) == 4


def test_only_snapshots_without_a_size_are_measured_and_a_damaged_one_is_listed(
    site: DataSite, commands: Commands
) -> None:
    host = site.deploy_one()
    site.add_snapshot("bm4", 1)
    site.add_snapshot("bm4", 2)
    host.write("one")
    host.run("start-over")
    commands.fail("restic stats", "damaged", times=1)
    assert [one["tags"].get("bytes") for one in host.list_snapshots("measure")] == [None, "0", "3"]
    assert len(commands.list_calls("restic stats")) == 2


def test_volumes_are_found_where_mesos_keeps_them(site: DataSite, monkeypatch: pytest.MonkeyPatch) -> None:
    def volume(name: str, **source: object) -> Json:
        labels = {"labels": {"labels": [{"key": "marathon_task_id", "value": name[-1]}]}}
        return {"disk": {"persistence": {"id": name}, "source": source}, "reservations": [{}, labels]}

    resources = [
        {"name": "cpus"},
        volume("other#0"),
        volume("db#1", type="MOUNT", mount={"root": "/mnt/a"}),
        volume("db#2", type="PATH", path={"root": "/mnt/b"}),
        {"disk": {"persistence": {"id": "db#3"}}, "reservation": {}},
    ]
    host = site.deploy_one(has_volumes=True)
    monkeypatch.setattr(mesos_data, "ask_master", lambda *_: {"reserved_resources_full": {"a/b": resources}})
    assert [(place["path"], place["instance"]) for place in mesos_data.list_places(host.settings)] == [
        ("/mnt/a", "1"),
        ("/mnt/b/volumes/roles/a b/db#2", "2"),
        (f"{host.home}/volumes/roles/a b/db#3", ""),
    ]


def test_an_agent_that_is_silent_or_lacks_its_disk_is_not_one_without_volumes(
    site: DataSite, monkeypatch: pytest.MonkeyPatch
) -> None:
    host = site.deploy_one(has_volumes=True)
    monkeypatch.setattr(Host, "describe_agent", lambda *_: None)
    with raises_failure("the agent does not answer"):
        host.run("save")
    write_tree(host.home, {"fstab": f"LABEL=x {host.home} ext4\n"})
    with raises_failure("is not mounted"):
        host.run("save")


def test_a_file_system_below_the_directory_is_named_and_makes_no_empty_snapshot(site: DataSite, mount: Mount) -> None:
    host = site.deploy_one()
    mount(host.data / "sub/disk", 1)
    write_tree(host.data, {"sub/disk/rows": "mounted"})
    with raises_failure(r"no files on its own file system; give \S+data/sub/disk an entry"):
        host.run("save")
    host.write("one")
    assert f"warning: other file systems are left out: {host.data}/sub/disk\n" in host.run("save")
    (snapshot,) = host.list_snapshots()
    os.utime(host.data / "rows", (0, 0))
    os.utime(host.data / "sub/disk", (0, 2e9))
    assert host.run("probe", host.request(snapshot)) == "0\n"
    host.write("two")
    host.restore(snapshot)
    assert read_tree(host.data) == {"rows": "one", "sub/disk/rows": "mounted"}


def test_a_socket_alone_makes_no_snapshot(site: DataSite) -> None:
    host = site.deploy_one()
    snapshot = host.save("one")
    (host.data / "rows").unlink()
    os.mknod(host.data / "socket", stat.S_IFSOCK)
    with raises_failure("is missing or empty"):
        host.run("save")
    assert host.list_snapshots() == [snapshot]


def test_a_snapshot_without_its_files_replaces_nothing(site: DataSite) -> None:
    host = site.deploy_one()
    snapshot = host.save("one")
    (file,) = (host.repository / "snapshots").iterdir()
    file.write_text(json.dumps(dict(json.loads(file.read_text()), nodes={})))
    host.write("two")
    with raises_failure("was not changed, because the snapshot lacks the files"):
        host.restore(snapshot)
    assert read_tree(host.data) == {"rows": "two"}


def test_a_snapshot_has_what_the_command_has_written_but_no_former_data(site: DataSite) -> None:
    host = site.deploy_one(before={"command": "cp rows dump", "timeoutSec": 60})
    write_tree(host.data, {".pulumi-mesos-restore/before-1/rows": "former"})
    snapshot = host.save("one")
    assert sorted(read_tree(host.repository / "data").values()) == ["one"]
    assert (snapshot["tags"]["files"], snapshot["tags"]["bytes"]) == ("2", "6")


class TestTheCommand:
    def run(self, command: str, **changes: object) -> None:
        run_command({"command": command, "timeoutSec": 60, **changes}, os.getcwd())

    @pytest.mark.parametrize(
        "command, reason",
        [
            ("(echo no database >&2; exit 4) | cat; true", "failed with exit status 4: no database"),
            ("seq 1000; printf ' last\\377 '; exit 1", "failed with exit status 1: 1000: last\ufffd"),
            ("kill -9 $$", "failed with exit status -9"),
        ],
    )
    def test_a_failure_is_reported_with_the_end_of_the_output(self, command: str, reason: str) -> None:
        with pytest.raises(ValueError) as failure:
            self.run(command)
        assert str(failure.value) == f"the command `before` {reason}"

    def test_one_that_takes_too_long_is_ended_with_its_children(self, monkeypatch: pytest.MonkeyPatch) -> None:
        os.mkfifo("pipe")
        pipes = []

        def time_out(_: object, timeout_sec: int) -> None:
            pipes.append(os.open("pipe", os.O_RDONLY))
            raise subprocess.TimeoutExpired("", timeout_sec)

        monkeypatch.setattr(subprocess.Popen, "wait", time_out)
        with pytest.raises(ValueError, match="did not finish within 60 s"):
            self.run("(sleep 5; echo survived) >pipe & wait")
        with open(pipes[0]) as pipe:
            assert pipe.read() == ""

    def test_it_runs_as_the_owner_or_the_named_user_without_the_groups_of_root(self, as_root: None) -> None:
        nobody, groups = pwd.getpwnam("nobody"), os.getgroups()
        os.chown(".", 4321, 4322)
        os.chmod(".", 0o777)
        os.environ["SECRET"] = "of root"
        os.setgroups([4323])
        try:
            self.run("echo $(id -u) $(id -G) $HOME $SECRET >owner")
            self.run("echo $(id -u) $(id -G) $HOME >named", user="nobody")
            os.chown(".", nobody.pw_uid, 4322)
            self.run("echo $(id -u) $(id -G) $HOME >known")
        finally:
            os.setgroups(groups)
        as_nobody = f"{nobody.pw_uid} {nobody.pw_gid} {nobody.pw_dir}\n"
        assert read_tree(Path()) == {"owner": f"4321 4322 {os.getcwd()}\n", "named": as_nobody, "known": as_nobody}

    def test_an_unknown_user_is_refused(self) -> None:
        with pytest.raises(ValueError, match="the host has no user no-such-user"):
            self.run("true", user="no-such-user")
