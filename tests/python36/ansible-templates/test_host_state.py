"""A service's life on a host: what is inspected, in which order it is changed, and what a failure leaves."""

import os
import pwd
import subprocess
import sys
from pathlib import Path
from typing import Dict, List, Optional

import pytest
from fake_commands import Answer, Call, Commands
from fake_host import OWNER, Host, Json, request_files
from fake_systemd import Systemd, Unit
from folders import read_access, read_tree
from host_state import apply_users, converge, hand_over, inspect, is_tcp_executor

UNIT = "a.service"


@pytest.fixture(autouse=True)
def installed_unit(host: Host, systemd: Systemd) -> None:
    systemd.units[UNIT] = Unit()


def plan(text: str = "one", mode: str = "0600", unit: Optional[Json] = None, **more: object) -> Json:
    file = os.path.abspath("conf/a.conf")
    return {
        **request_files({file: text}, mode),
        "directories": {os.path.abspath("work"): {"mode": "0750", **OWNER}},
        "units": {UNIT: {"enabled": True, "active": True, "restartOn": [file], **(unit or {})}},
        **more,
    }


def read_conf() -> str:
    return Path("conf/a.conf").read_text()


def test_a_service_is_created_left_alone_and_removed_without_its_data(host: Host, systemd: Systemd) -> None:
    file, work = os.path.abspath("conf/a.conf"), os.path.abspath("work")
    assert inspect(plan())["files"] == {file: None}
    assert converge(plan(), "all") == [
        f"directory {work}",
        f"file {file}",
        f"unit {UNIT} enabled",
        f"unit {UNIT} started",
    ]
    seen = inspect(plan(probe=[work, os.path.dirname(file)]))
    assert (seen["files"], seen["directories"], seen["contents"]) == (plan()["files"], plan()["directories"], {})
    assert (seen["units"][UNIT]["active"], seen["units"][UNIT]["stale"]) == (True, False)
    assert (seen["present"], converge(plan(), "all")) == ([os.path.dirname(file)], [])
    host.write({"work/data": ""})
    assert converge(plan(), "remove") == [f"unit {UNIT} stopped and disabled", f"removed {file}"]
    assert (systemd.units[UNIT].is_active, systemd.changes[-1]) == (False, "daemon-reload")
    assert (os.listdir("work"), read_tree(Path("var")), read_tree(Path("etc/needrestart"))) == (["data"], {}, {})


def test_a_unit_restarts_for_new_content_or_packages_but_not_for_a_mode_or_a_tool(host: Host, systemd: Systemd) -> None:
    packages = [{"name": "mesos"}, {"name": "curl", "isTool": True}]
    converge(plan(packages=packages), "all")

    def restarts(text: str, mode: str = "0640", **versions: str) -> bool:
        host.packages.update(versions)
        return f"unit {UNIT} restarted" in converge(plan(text, mode, packages=packages), "all")

    assert [restarts("one"), restarts("two"), restarts("two", curl="2"), restarts("two", mesos="2")] == [0, 1, 0, 1]
    assert read_access(Path("conf/a.conf"))[2] == 0o640


def test_a_restart_that_has_failed_is_owed_to_the_next_run(commands: Commands) -> None:
    converge(plan(), "all")
    commands.fail("systemctl restart", "Job failed", times=1)
    with pytest.raises(RuntimeError, match="Job failed"):
        converge(plan("two"), "all")
    assert inspect(plan("two"))["units"][UNIT]["stale"]
    assert converge(plan("two"), "all") == [f"unit {UNIT} restarted"]


def test_a_file_that_was_edited_is_shown_and_its_repair_restarts_the_unit(host: Host) -> None:
    converge(plan(), "all")
    host.write({"conf/a.conf": "hi"})
    assert list(inspect(plan())["contents"].values()) == ["aGk="]
    assert converge(plan(), "all")[-1] == f"unit {UNIT} restarted"


def test_a_unit_that_should_not_run_is_stopped_and_a_crashing_one_restarted(systemd: Systemd) -> None:
    converge(plan(), "all")
    assert converge(plan(crashing=[UNIT]), "units") == [f"unit {UNIT} restarted"]
    idle = plan(unit={"enabled": False, "active": False})
    assert [converge(idle, "all"), converge(idle, "all")] == [[f"unit {UNIT} disabled", f"unit {UNIT} stopped"], []]


def test_a_unit_that_has_run_keeps_its_files_until_its_packages_are_installed(host: Host, systemd: Systemd) -> None:
    def with_more(text: str) -> Json:
        others = {"/etc/systemd/system/a.service": text, "/etc/apt/sources.list.d/a.list": text}
        return {**plan(), **request_files({os.path.abspath("conf/a.conf"): text, **others})}

    def read_all() -> List[object]:
        return [read_conf(), host.read("/etc/systemd/system/a.service"), host.read("/etc/apt/sources.list.d/a.list")]

    converge(with_more("one"), "files")
    assert (read_all(), systemd.changes) == (["one"] * 3, [])
    converge(plan(), "units")
    converge(with_more("two"), "files")
    assert read_all() == ["one", "one", "two"]
    converge(with_more("two"), "units")
    assert (read_all(), systemd.changes[-2:]) == (["two"] * 3, ["daemon-reload", f"restart {UNIT}"])


def test_a_file_that_its_checker_refuses_is_not_written(commands: Commands) -> None:
    def check(call: Call) -> Answer:
        return Answer(code=1, err=f"{call.args[-1]}: line 1") if Path(call.args[-1]).read_text() == "bad" else Answer()

    commands.programs["true"] = check
    unit = {"check": {"file": os.path.abspath("conf/a.conf"), "command": ["true", "-f"]}}
    converge(plan("good", unit=unit), "all")
    with pytest.raises(RuntimeError, match=f"so {UNIT} keeps its files: line 1;"):
        converge(plan("bad", unit=unit), "all")
    assert read_conf() == "good"
    unit["check"]["command"] = ["not-installed-yet"]
    converge(plan("bad", unit=unit), "all")


def test_nothing_is_written_while_a_disk_is_not_mounted(systemd: Systemd, monkeypatch: pytest.MonkeyPatch) -> None:
    disk = os.path.abspath("work")
    monkeypatch.setattr("shutil.which", lambda name: name)
    systemd.units[disk] = Unit(Where=disk)
    request = plan(dataFolders=[f"{disk}/below"])
    assert inspect(request)["missingMounts"] == [disk]
    with pytest.raises(RuntimeError, match="work is not mounted"):
        converge(request, "all")
    assert not Path("work").exists()
    systemd.units[disk].is_active = True
    converge(request, "all")


def test_old_units_and_rivals_stop_before_the_new_one_starts_and_old_files_go_afterwards(
    host: Host, systemd: Systemd
) -> None:
    host.write({"key.pem": ""})
    systemd.units.update({name: Unit(is_active=True) for name in ("old.service", "rival.service")})
    systemd.units.update({"idle.service": Unit(), "alias.service": Unit(is_active=True, Id="other.service")})
    systemd.units[UNIT].on_start = lambda: systemd.changes.append(f"key: {Path('key.pem').exists()}")
    left = {"units": ["old.service", "gone.service"], "files": [os.path.abspath("key.pem"), os.path.abspath("gone")]}
    converge(plan(left=left, rivals=["rival.service", "idle.service", "alias.service"]), "units")
    assert [change for change in systemd.changes if change != "daemon-reload"] == [
        *("disable old.service", "disable rival.service", "stop rival.service"),
        *(f"enable {UNIT}", f"restart {UNIT}", "key: True"),
    ]
    assert (Path("key.pem").exists(), systemd.units["old.service"].is_active) == (False, False)
    assert host.read("/run/systemd/system/rival.service.d/zz-pulumi-mesos.conf") == "[Service]\nKillMode=process\n"


@pytest.mark.parametrize("phase", ["all", "remove"])
def test_state_that_is_to_be_forgotten_is_moved_aside_while_the_unit_is_stopped(
    host: Host, systemd: Systemd, monkeypatch: pytest.MonkeyPatch, phase: str
) -> None:
    converge(plan(), "all")
    host.write({"meta/state": "kept", "target/state": "kept"})
    os.symlink("target", "latest")
    rename, was_active = os.rename, []

    def look_and_rename(source: str, target: str) -> None:
        was_active.append(systemd.units[UNIT].is_active)
        rename(source, target)

    monkeypatch.setattr(os, "rename", look_and_rename)
    converge(plan(forget=["meta", "latest", "missing"]), phase)
    assert [host.read(f"{name}/state") for name in ("meta", "meta.before-1800000000", "target")] == [
        None,
        "kept",
        "kept",
    ]
    assert (was_active, os.path.lexists("latest"), systemd.units[UNIT].is_active) == ([False], False, phase == "all")


@pytest.mark.parametrize(
    "files, has_data",
    [
        ({}, False),
        ({"CURRENT": "MANIFEST-000002", "MANIFEST-000002": "x", "LOG": "x", "LOCK": "", "000003.log": ""}, False),
        ({"CURRENT": "MANIFEST-000002", "000003.log": "record"}, True),
        ({"CURRENT": "MANIFEST-000004", "000005.ldb": "record", "000006.log": ""}, True),
    ],
)
def test_only_a_master_without_records_may_begin_a_registry(host: Host, files: Dict[str, str], has_data: bool) -> None:
    host.write({f"log/{name}": text for name, text in files.items()})
    request = plan(probe=["log"], registry="log")
    converge(request, "all")
    assert (inspect(request)["present"] == ["log"], os.path.exists("log/may-initialize")) == (has_data, not has_data)
    converge({**request, "forget": ["log"]}, "all")
    assert os.listdir("log") == ["may-initialize"]


def test_a_file_is_whole_on_the_disk_before_it_replaces_the_old_one(syncs: List[str]) -> None:
    converge(plan(), "files")
    assert [os.path.relpath(path)[:19] for path in syncs] == ["conf/.pulumi-mesos-", "conf"]
    request = plan("two")
    request["files"][os.path.abspath("conf/a.conf")]["owner"] = "no-such-user"
    with pytest.raises(KeyError):
        converge(request, "files")
    assert read_tree(Path("conf")) == {"a.conf": "one"}


def test_a_missing_user_is_created_unless_that_fails(commands: Commands) -> None:
    changes: List[str] = []
    commands.answer("useradd --system --uid 987 no-such-user", Answer(), times=1)
    apply_users([{"name": "root"}, {"name": "no-such-user", "uid": 987}], changes)
    assert changes == ["user no-such-user created"]
    commands.fail("useradd", "UID 987 is not unique")
    with pytest.raises(RuntimeError, match="not unique"):
        apply_users([{"name": "no-such-user", "uid": 987}], changes)


def test_a_service_waits_for_the_group_of_a_user_that_another_one_is_creating(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("host_state.ACCOUNTS_LOCK", "accounts.lock")
    monkeypatch.setattr("host_state.has_group", lambda _: os.path.exists("group"))
    useradd = (
        "import fcntl, time; lock = open('accounts.lock', 'w'); fcntl.lockf(lock, fcntl.LOCK_EX);"
        "print(flush=True); time.sleep(0.3); open('group', 'w')"
    )
    with subprocess.Popen([sys.executable, "-c", useradd], stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        process.stdout.readline()
        converge(plan(), "files")
    assert read_conf() == "one"


def test_a_user_without_a_group_of_its_name_is_refused_before_any_file_is_written() -> None:
    request = plan()
    request["directories"][os.path.abspath("work")]["group"] = "no-such-group"
    with pytest.raises(RuntimeError, match="groupadd --system no-such-group"):
        converge(request, "files")
    assert not os.path.exists("work")


@pytest.mark.parametrize(
    "former, owner, follows", [(4321, "nobody", True), (0, "nobody", False), (4321, "root", False)]
)
def test_data_follows_a_service_to_its_new_user_unless_one_of_them_is_root(
    as_root: None, host: Host, commands: Commands, former: int, owner: str, follows: bool
) -> None:
    commands.real.append("chown")
    host.write({"work/own": "", "work/of-a-task": ""})
    for name, uid in {"work": former, "work/own": former, "work/of-a-task": 999}.items():
        os.chown(name, uid, 0)
    hand_over("work", owner)
    expected = pwd.getpwnam("nobody").pw_uid if follows else former
    assert [read_access(Path("work", name))[0] for name in ("own", "of-a-task")] == [expected, 999]


@pytest.mark.parametrize(
    "variables, expected",
    [({"MESOS_EXECUTOR_ID": "e"}, True), ({"MESOS_EXECUTOR_ID": "e", "MESOS_DOMAIN_SOCKET": "s"}, False), ({}, False)],
)
def test_an_executor_without_the_socket_of_its_agent_uses_tcp(variables: Dict[str, str], expected: bool) -> None:
    command = ["/bin/sh", "-c", "echo; read line"]
    with subprocess.Popen(command, env=variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        process.stdout.readline()
        assert is_tcp_executor(process.pid) is expected
    assert not is_tcp_executor(process.pid)
