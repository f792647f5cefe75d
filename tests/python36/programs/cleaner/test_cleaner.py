"""What the cleaner deletes of tasks' output and Docker's images, and what a crash leaves behind."""

import contextlib
import json
import os
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Dict, List

import mesos_cleaner
import mesos_leftovers
import pytest
from fake_commands import Answer, Call, Commands
from folders import read_access, read_tree, write_tree
from mesos_cleaner import MIB, Docker, can_be_pulled, find_outputs, rotate

SANDBOX = Path("slaves/task")


def read_output() -> bytes:
    """From the oldest file to the current one."""
    paths = sorted(SANDBOX.iterdir(), key=lambda path: -int(path.suffix[1:] or 0))
    return b"".join(path.read_bytes() for path in paths)


def rotate_output(files: int, name: str = "stdout") -> None:
    rotate(os.path.abspath(SANDBOX / name), MIB, files)


@pytest.mark.parametrize("can_collapse", [True, False])
def test_a_burst_is_cut_to_its_end(monkeypatch: pytest.MonkeyPatch, can_collapse: bool) -> None:
    if not can_collapse:
        monkeypatch.setattr(mesos_cleaner, "FALLOC_FL_COLLAPSE_RANGE", -1)
    text = b"".join(bytes([part]) * MIB for part in range(5)) + b"end"
    write_tree(SANDBOX, {"stdout": text})
    (SANDBOX / "stdout").chmod(0o640)
    rotate_output(3)
    assert (sorted(os.listdir(SANDBOX)), read_output() == text[3 * MIB :]) == (["stdout", "stdout.1", "stdout.2"], True)
    assert read_access(SANDBOX / "stdout.2")[2] == 0o640


def test_a_file_of_just_the_limit_stays_and_its_parts_belong_to_the_task(as_root: None) -> None:
    write_tree(SANDBOX, {"stdout": bytes(MIB)})
    os.chown(SANDBOX / "stdout", 12, 34)
    rotate_output(2)
    assert os.listdir(SANDBOX) == ["stdout"]
    os.truncate(SANDBOX / "stdout", MIB + 1)
    rotate_output(2)
    assert read_access(SANDBOX / "stdout.1")[:2] == (12, 34)


def test_no_line_is_lost_while_the_task_writes() -> None:
    if subprocess.check_output(["stat", "-fc", "%t", "."]).strip() not in (b"ef53", b"58465342"):
        pytest.skip("needs ext4 or XFS")
    write_tree(SANDBOX, {"stdout": ""})
    with (SANDBOX / "stdout").open("ab") as out:
        task = subprocess.Popen("read x; seq 2000000", shell=True, stdin=subprocess.PIPE, stdout=out)
    assert (find_outputs("."), find_outputs("other")) == ({os.path.abspath(SANDBOX / "stdout")}, set())
    assert task.stdin is not None
    task.stdin.close()
    while task.poll() is None or (SANDBOX / "stdout").stat().st_size > MIB:
        rotate_output(100)
    assert (find_outputs("."), len(os.listdir(SANDBOX))) == (set(), 15)
    assert (read_output() == subprocess.check_output(["seq", "2000000"])) is True


def test_links_in_a_sandbox_do_not_lead_to_other_files() -> None:
    other = Path("stdout").resolve()
    write_tree(Path(), {"stdout": b"x" * 2 * MIB, f"{SANDBOX}/stdout": b"y" * 2 * MIB})
    for name, target in [("stdout.1", other), ("soft", other), ("folder", other.parent)]:
        (SANDBOX / name).symlink_to(target)
    for name in ("stdout", "soft", "folder/stdout", "hard"):
        if name == "hard":
            os.link(other, SANDBOX / name)
        with contextlib.suppress(OSError):
            rotate_output(2, name)
    assert (other.read_bytes() == b"x" * 2 * MIB) is True
    assert sorted(os.listdir(SANDBOX)) == ["folder", "hard", "soft", "stdout", "stdout.1"]


def test_a_file_that_cannot_be_rotated_does_not_stop_the_others(monkeypatch: pytest.MonkeyPatch) -> None:
    write_tree(SANDBOX, {"stdout": bytes(MIB + 1)})
    searches = [{os.path.abspath(SANDBOX / name) for name in ("gone", "stdout")}]
    monkeypatch.setattr(mesos_cleaner, "find_outputs", lambda _: searches.pop())
    monkeypatch.setattr("time.sleep", lambda _: None)
    with pytest.raises(IndexError):
        mesos_cleaner.watch_outputs(".", MIB, 2)
    assert (SANDBOX / "stdout").stat().st_size == 1


@pytest.mark.parametrize(
    "tags, sources, expected",
    [
        (["made:1"], [], False),
        ([], [], False),
        ([], ["nginx@sha256:0a"], True),
        (["nginx:1", "nginx:latest"], ["docker.io/library/nginx"], True),
        (["a.test:5000/web:1"], ["a.test:5000/web@sha256:0a"], True),
        (["a.test:5000/web:1"], ["a.test/web"], True),
        (["a.test:5000/web:1"], ["a.test:5001/web"], False),
        (["nginx:1", "renamed:1"], ["nginx@sha256:0a"], False),
    ],
)
def test_an_image_can_be_pulled_again_only_under_names_that_a_registry_has(
    tags: List[str], sources: List[str], expected: bool
) -> None:
    assert can_be_pulled(tags, sources) is expected


class Daemon:
    """Each image takes a tenth of the disk. In containerd's store, every image has a digest."""

    def __init__(self, is_containerd: bool) -> None:
        self.is_containerd = is_containerd
        self.root = "/containerd" if is_containerd else "/docker"
        self.images = {"new": "2026", "made-here": "2020", "used": "2021", "untagged": "2022", "old": "2023"}

    def describe(self, name: str) -> Dict[str, Any]:
        digests = [f"{name}@sha256:0a"] if self.is_containerd or name != "made-here" else None
        tags = None if name == "untagged" else [f"{name}:1"]
        return {"Id": name, "Created": self.images[name], "RepoTags": tags, "RepoDigests": digests}

    def answer_docker(self, call: Call) -> Answer:
        verb, *args = call.args[2:]
        if verb == "info":
            status = [["driver-type", "io.containerd.snapshotter.v1"]] if self.is_containerd else None
            return Answer(json.dumps({"DockerRootDir": "/docker", "DriverStatus": status}))
        if verb == "rmi":
            del self.images[args[0].partition(":")[0]]
        if verb == "inspect":
            is_container = args[2:] == ["stopped"]
            return Answer("used" if is_container else "\n".join(json.dumps(self.describe(one)) for one in args[2:]))
        return Answer({"ps": "stopped" * ("--all" in args), "images": "\n".join(self.images)}.get(verb, ""))

    def answer_ctr(self, call: Call) -> Answer:
        label = "containerd.io/distribution.source.docker.io=other,library/{0}"
        lines = [f"{name} 1kB {label.format(name) * (name != 'made-here')}" for name in self.images]
        return Answer("Exports:\n    root    /containerd\n" if "plugins" in call.args else "\n".join(lines))

    def disk_usage(self, path: str) -> SimpleNamespace:
        assert path == self.root
        return SimpleNamespace(total=10, free=5 - len(self.images))


@pytest.mark.parametrize("is_containerd", [False, True])
@pytest.mark.parametrize(
    "headroom, removed", [(0, ""), (0.1, "untagged"), (0.2, "untagged old"), (1, "untagged old new")]
)
def test_the_oldest_unused_images_go_until_there_is_room_but_none_that_was_made_here(
    commands: Commands, monkeypatch: pytest.MonkeyPatch, is_containerd: bool, headroom: float, removed: str
) -> None:
    daemon = Daemon(is_containerd)
    before = set(daemon.images)
    commands.programs.update(docker=daemon.answer_docker, ctr=daemon.answer_ctr)
    monkeypatch.setattr(shutil, "disk_usage", daemon.disk_usage)
    Docker("docker", "docker.sock").remove_images(headroom)
    assert (before - set(daemon.images), commands.list_calls("--force")) == (set(removed.split()), [])


def test_only_large_logs_of_the_containers_of_mesos_are_emptied(commands: Commands) -> None:
    write_tree(Path(), {"small": "123", "large": "1234"})
    commands.answer("docker ps name=^/?mesos-", Answer("a\nb\nc\n"))
    commands.answer("docker inspect", Answer("small\n\nlarge\n"))
    Docker("docker", "docker.sock").empty_logs(3)
    assert read_tree(Path()) == {"small": "123", "large": ""}


def test_an_agent_loses_only_its_dangling_links_to_runs() -> None:
    executors = Path("meta/slaves/latest/frameworks/f/executors")
    write_tree(executors, {"a/runs/1/": "", "b/runs/": ""})
    for name in "ab":
        (executors / name / "runs/latest").symlink_to("1")
    mesos_leftovers.main("agent", ".")
    assert read_tree(executors) == {"a/runs/latest": "-> 1"}


@pytest.mark.parametrize(
    "first, last, stays",
    [("ZKLG", "", False), ("ZKLG", "\0\0\0\0", False), ("ZKLG", "\0\0data", True), ("", "ZKLG", True), ("", "", True)],
)
def test_zookeeper_loses_only_a_last_log_that_alone_is_blank(first: str, last: str, stays: bool) -> None:
    write_tree(Path("version-2"), {"log.f": first, "log.10": last, "log.tmp": ""})
    mesos_leftovers.main("zookeeper", ".")
    assert set(os.listdir("version-2")) == {"log.f", "log.tmp", *(["log.10"] if stays else [])}


@pytest.mark.parametrize(
    ("answers", "has_task", "restarts"), [("+--", False, 1), ("-+-", False, 0), ("---", True, 0), ("----", False, 1)]
)
def test_an_idle_agent_restarts_once_docker_stays_down(
    monkeypatch: pytest.MonkeyPatch, answers: str, has_task: bool, restarts: int
) -> None:
    pending = list(answers)
    calls: List[List[str]] = []
    docker = Docker("docker", "socket")

    def sleep(_: float) -> None:
        if not pending:
            raise InterruptedError
        docker.command = ["true" if pending.pop(0) == "+" else "false"]

    monkeypatch.setattr(mesos_cleaner, "time", SimpleNamespace(sleep=sleep))
    fake = SimpleNamespace(**{**vars(subprocess), "call": calls.append})
    monkeypatch.setattr(mesos_cleaner, "subprocess", fake)
    work_dir = os.path.abspath("agent")
    environment = dict(os.environ, MESOS_DIRECTORY=f"{work_dir}{'' if has_task else '2'}/slaves/S1")
    with subprocess.Popen(["cat"], env=environment, stdin=subprocess.PIPE), pytest.raises(InterruptedError):
        docker.watch_daemon(work_dir)
    assert calls == restarts * [["systemctl", "--no-block", "try-restart", "mesos-agent.service"]]
