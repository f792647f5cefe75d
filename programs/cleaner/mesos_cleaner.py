"""Keeps an agent's disk from filling up: rotates the output of tasks, and removes Docker's unused images.
It also takes an idle agent out of service while its Docker is down.

Mesos' own module for rotation is missing from some builds, costs two processes for each task, and does not apply to
tasks that already run. This program needs only the standard library of Python 3.6.
"""

import argparse
import contextlib
import ctypes
import json
import os
import re
import shutil
import stat
import subprocess
import threading
import time
from typing import Any, Dict, Iterator, List, Set

MIB = 1 << 20
# Mesos measures a sandbox every 15 s, and kills a task that has too much at that moment.
CHECK_SEC = 0.2
CHECKS_PER_SEARCH = 15
DOCKER_SEC = 300
DAEMON_CHECK_SEC = 10
DAEMON_ANSWER_SEC = 20
FALLOC_FL_COLLAPSE_RANGE = 0x08


def find_outputs(work_dir: str) -> Set[str]:
    """The files in sandboxes that processes write their output to. Ended tasks far outnumber these."""
    sandboxes = os.path.join(os.path.realpath(work_dir), "slaves", "")
    paths: Set[str] = set()
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            paths.update(os.readlink(f"/proc/{pid}/fd/{number}") for number in (1, 2))
    return {path for path in paths if path.startswith(sandboxes) and path.endswith(("/stdout", "/stderr"))}


def has_executors(work_dir: str) -> bool:
    """The agent gives each its sandbox in this variable (executorEnvironment in src/slave/slave.cpp of Mesos)."""
    prefix = os.fsencode(f"MESOS_DIRECTORY={work_dir.rstrip('/')}/")
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/environ", "rb") as variables:
            if any(one.startswith(prefix) for one in variables.read().split(b"\0")):
                return True
    return False


@contextlib.contextmanager
def closing(descriptor: int) -> Iterator[int]:
    try:
        yield descriptor
    finally:
        os.close(descriptor)


def cut_front(output: int, length: int) -> None:
    """Removes the start of a file that others append to. ext4 and XFS do that in one step."""
    if ctypes.CDLL(None).fallocate(output, FALLOC_FL_COLLAPSE_RANGE, ctypes.c_long(0), ctypes.c_long(length)) != 0:
        # What the task writes during these calls may be lost or out of order.
        rest = os.pread(output, max(0, os.fstat(output).st_size - length), length)
        os.ftruncate(output, 0)
        os.write(output, rest)


def rotate(path: str, max_bytes: int, files: int) -> None:
    """Moves parts of `max_bytes` from the start of a file to NAME.1, NAME.2 and so on.

    The sandbox belongs to the task, so no link in it is followed."""
    parent, name = os.path.split(path)
    with closing(os.open(parent, os.O_RDONLY | os.O_DIRECTORY)) as folder:
        if os.readlink(f"/proc/self/fd/{folder}") != parent:
            return
        with closing(os.open(name, os.O_RDWR | os.O_APPEND | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=folder)) as output:
            info = os.fstat(output)
            parts = (info.st_size - 1) // max_bytes
            if not stat.S_ISREG(info.st_mode) or info.st_nlink != 1 or parts < 1:
                return
            for part in range(max(0, parts - files + 1), parts):
                with contextlib.suppress(FileNotFoundError):
                    os.unlink(f"{name}.{files - 1}", dir_fd=folder)
                for number in range(files - 2, 0, -1):
                    with contextlib.suppress(FileNotFoundError):
                        os.rename(f"{name}.{number}", f"{name}.{number + 1}", src_dir_fd=folder, dst_dir_fd=folder)
                flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL
                with open(os.open(f"{name}.1", flags, info.st_mode & 0o666, dir_fd=folder), "wb") as copy:
                    os.fchown(copy.fileno(), info.st_uid, info.st_gid)
                    for offset in range(part * max_bytes, (part + 1) * max_bytes, MIB):
                        copy.write(os.pread(output, MIB, offset))
            cut_front(output, parts * max_bytes)


def watch_outputs(work_dir: str, max_bytes: int, files: int) -> None:
    while True:
        paths = find_outputs(work_dir)
        for _ in range(CHECKS_PER_SEARCH):
            for path in list(paths):
                try:
                    if os.lstat(path).st_size > max_bytes:
                        rotate(path, max_bytes, files)
                except OSError as error:
                    paths.remove(path)
                    print(f"cannot rotate {path}: {error}", flush=True)
            time.sleep(CHECK_SEC)


def repository_of(reference: str) -> str:
    """Without tag and digest, and without what Docker omits for its Hub."""
    return re.sub(r"^docker\.io/(library/)?|:[^/]*$", "", reference.partition("@")[0])


def can_be_pulled(tags: List[str], sources: List[str]) -> bool:
    """A name in a repository that has never had the image was given on this host."""
    known = set(map(repository_of, sources))
    # containerd records a registry without its port.
    return bool(known) and all(known & {name, re.sub(r":\d+/", "/", name)} for name in map(repository_of, tags))


class ContainerdStore:
    """Where new installations of Docker 29 keep images. There, `RepoDigests` is set for local images too."""

    def __init__(self, info: Dict[str, Any]) -> None:
        containerd = info.get("Containerd") or {}
        address = containerd.get("Address") or "/run/containerd/containerd.sock"
        namespace = containerd.get("Namespaces", {}).get("Containers", "moby")
        self.command = ["ctr", "--address", address, "--namespace", namespace]

    def ask(self, *arguments: str) -> str:
        return subprocess.check_output([*self.command, *arguments], encoding="utf8", timeout=DOCKER_SEC)

    def find_root(self) -> str:
        """It may be on another disk than Docker's own directory."""
        plugin = self.ask("plugins", "list", "--detailed", "type==io.containerd.content.v1")
        root = re.search(r"^\s*root\s+(/.*\S)", plugin, re.M)
        if root is None:
            raise ValueError("containerd does not report its directory")
        return root.group(1)

    def list_sources(self) -> Dict[str, List[str]]:
        """By digest, the repositories that it was pulled from or pushed to."""
        sources: Dict[str, List[str]] = {}
        # Commas separate the labels, and also the repositories in one label.
        label = re.compile(r"containerd\.io/distribution\.source\.([^=]+)=([^=\s]+)(?=,|\s|$)")
        for line in self.ask("content", "list").splitlines():
            for registry, names in label.findall(line):
                sources.setdefault(line.split()[0], []).extend(f"{registry}/{name}" for name in names.split(","))
        return sources


class Docker:
    def __init__(self, program: str, socket: str) -> None:
        self.command = [program, "-H", "unix://" + socket]

    def ask(self, *arguments: str) -> List[str]:
        """The lines of the output, also after an error: containers and images come and go."""
        done = subprocess.run([*self.command, *arguments], stdout=subprocess.PIPE, encoding="utf8", timeout=DOCKER_SEC)
        return done.stdout.splitlines()

    def inspect(self, template: str, *listing: str) -> List[str]:
        ids = set(self.ask(*listing, "--quiet"))
        return self.ask("inspect", "--format", template, *ids) if ids else []

    def empty_logs(self, max_bytes: int) -> None:
        """Docker keeps a second copy of a task's output, by default without a limit."""
        template = '{{if not (index .HostConfig.LogConfig.Config "max-size")}}{{.LogPath}}{{end}}'
        for path in self.inspect(template, "ps", "--filter", "name=^/?mesos-"):
            if os.path.isfile(path) and os.path.getsize(path) > max_bytes:
                os.truncate(path, 0)

    def remove_images(self, headroom: float) -> None:
        """The oldest first, and only those that could be pulled again."""
        info = json.loads("".join(self.ask("info", "--format", "{{json .}}")))
        is_containerd = "io.containerd.snapshotter" in str(info.get("DriverStatus"))
        store = ContainerdStore(info) if is_containerd else None
        root = store.find_root() if store else info.get("DockerRootDir", "")

        def has_room() -> bool:
            usage = shutil.disk_usage(root)
            return usage.free >= headroom * usage.total

        if has_room():
            return
        used = self.inspect("{{.Image}}", "ps", "--all")
        images = [json.loads(line) for line in self.inspect("{{json .}}", "images")]
        sources = store.list_sources() if store else {one["Id"]: one.get("RepoDigests") or [] for one in images}
        for image in sorted(images, key=lambda one: one.get("Created") or ""):
            tags = image.get("RepoTags") or []
            if can_be_pulled(tags, sources.get(image["Id"], [])) and image["Id"] not in used and not has_room():
                for line in self.ask("rmi", *(tags or [image["Id"]])):
                    print(line, flush=True)

    def is_down(self) -> bool:
        try:
            quiet = subprocess.DEVNULL
            subprocess.check_call([*self.command, "version"], stdout=quiet, stderr=quiet, timeout=DAEMON_ANSWER_SEC)
        except (OSError, subprocess.SubprocessError):
            return True
        return False

    def watch_daemon(self, work_dir: str) -> None:
        """An agent goes on offering its resources without Docker, but cannot start without it (`recover` in
        src/slave/containerizer/docker.cpp of Mesos). After a restart, it therefore returns when Docker does.

        The masters would give up the other tasks of an agent that stays away, so one that has any is left running."""
        failures = 0
        while True:
            time.sleep(DAEMON_CHECK_SEC)
            # One failure may be a restart of Docker.
            failures = failures + 1 if not has_executors(work_dir) and self.is_down() else 0
            if failures == 2 and not has_executors(work_dir):
                print("Docker is down: the agent takes no tasks until it is back", flush=True)
                subprocess.call(["systemctl", "--no-block", "try-restart", "mesos-agent.service"])

    def watch(self, max_bytes: int, headroom: float) -> None:
        while True:
            try:
                if max_bytes > 0:
                    self.empty_logs(max_bytes)
                if headroom > 0:
                    self.remove_images(headroom)
            except (OSError, ValueError, subprocess.SubprocessError) as error:
                print(f"cannot clean up after Docker: {error}", flush=True)
            time.sleep(DOCKER_SEC)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("work_dir")
    parser.add_argument("--max-mib", type=int, default=0, help="size of each file of output; 0 for no rotation")
    parser.add_argument("--files", type=int, default=2, help="files for each stream, including the current one")
    parser.add_argument("--docker", nargs=2, metavar=("PROGRAM", "SOCKET"))
    parser.add_argument("--headroom", type=float, default=0, help="share of Docker's disk to keep free")
    options = parser.parse_args()
    max_bytes = options.max_mib * MIB
    if options.docker:
        docker = Docker(*options.docker)
        threading.Thread(target=docker.watch_daemon, args=(options.work_dir,), daemon=True).start()
        watch = docker.watch
        threading.Thread(target=watch, args=(max_bytes * options.files, options.headroom), daemon=max_bytes > 0).start()
    if max_bytes > 0:
        watch_outputs(options.work_dir, max_bytes, options.files)


if __name__ == "__main__":
    main()
