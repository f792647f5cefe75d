"""Services that a restore keeps from acting on old state."""

import os
import subprocess
from pathlib import Path
from typing import List

import mesos_holds
import pytest
from fake_commands import Commands
from fake_systemd import Systemd, Unit
from folders import read_access, read_tree, write_tree
from mesos_holds import hold, is_held, release

UNIT = "marathon.service"
DROP_IN = Path(f"units/{UNIT}.d/pulumi-mesos-restore.conf")


@pytest.fixture(autouse=True)
def running_unit(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, systemd: Systemd, syncs: List[str]) -> None:
    monkeypatch.setattr(mesos_holds, "HOLDS", str(tmp_path / "holds"))
    monkeypatch.setattr(mesos_holds, "UNIT_FOLDER", str(tmp_path / "units"))
    systemd.units[UNIT] = Unit(is_active=True)


@pytest.mark.parametrize(
    "mode, rule", [("stopped", "[Unit]\nConditionPathExists=!"), ("detached", "[Service]\nEnvironmentFile=")]
)
def test_a_hold_is_on_the_disk_before_the_unit_stops_and_leaves_nothing(
    tmp_path: Path, systemd: Systemd, syncs: List[str], mode: str, rule: str
) -> None:
    settings = {"unit": UNIT, "mode": mode, "variables": {"MARATHON_MASTER": "nowhere"}}
    hold(settings)
    assert DROP_IN.read_text().endswith(f"\n{rule}{tmp_path}/holds/{UNIT}\n")
    assert read_tree(Path("holds"))[UNIT].endswith("\nMARATHON_MASTER=nowhere\n")
    files = [tmp_path / "holds" / UNIT, tmp_path / DROP_IN]
    assert syncs == [name for file in files for name in (f"{file}.new", str(file.parent))]
    assert (is_held(settings), systemd.changes) == (True, ["daemon-reload", f"stop {UNIT}"])
    release(settings)
    assert (is_held(settings), systemd.changes[2:]) == (False, ["daemon-reload", f"restart {UNIT}"])
    assert os.listdir("units") == []


def test_a_frozen_unit_keeps_running_and_any_user_sees_its_hold(systemd: Systemd) -> None:
    settings = {"unit": UNIT, "mode": "frozen"}
    os.umask(0o077)
    hold(settings)
    assert (is_held(settings), read_access(Path("holds"))[2]) == (True, 0o755)
    release(settings)
    assert (is_held(settings), systemd.changes) == (False, [])


def test_a_unit_that_is_not_installed_yet_is_held_too(systemd: Systemd) -> None:
    settings = {"unit": "new.service", "mode": "stopped"}
    hold(settings)
    assert (is_held(settings), systemd.changes) == (True, ["daemon-reload"])


def test_a_release_can_be_repeated_and_keeps_other_drop_ins() -> None:
    write_tree(DROP_IN.parent, {"own.conf": ""})
    settings = {"unit": UNIT, "mode": "stopped"}
    for step in (hold, hold, release, release):
        step(settings)
    assert os.listdir(DROP_IN.parent) == ["own.conf"]


@pytest.mark.parametrize("verb", ["show", "daemon-reload", "stop", "restart"])
def test_a_failure_of_systemd_is_an_error_and_the_hold_stays(commands: Commands, verb: str) -> None:
    settings = {"unit": UNIT, "mode": "stopped"}
    hold(settings)
    commands.fail(f"systemctl {verb}", "Failed to connect to bus")
    for step in {"stop": [hold], "restart": [release]}.get(verb, [hold, release]):
        with pytest.raises(subprocess.CalledProcessError):
            step(settings)
    assert is_held(settings)
