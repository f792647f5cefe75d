"""Removes leftovers of a crash that hold no data, but keep a server from starting. Its unit runs this first.

Usage: mesos_leftovers.py agent WORK_DIR | zookeeper LOG_DIR
"""

import glob
import os
import re
import sys
from typing import List


def find_dangling_runs(work_dir: str) -> List[str]:
    """The agent collects an executor's last run before the link to it: https://github.com/apache/mesos/pull/380."""
    links = glob.glob(glob.escape(work_dir) + "/meta/slaves/latest/frameworks/*/executors/*/runs/latest")
    return [link for link in links if not os.path.exists(link)]


def is_blank(path: str) -> bool:
    """After a power cut, a file may have its length, but only zeros."""
    with open(path, "rb") as file:
        return not any(block.strip(b"\0") for block in iter(lambda: file.read(1 << 16), b""))


def find_blank_log(log_dir: str) -> List[str]:
    """ZooKeeper creates a log before it writes its header: https://github.com/apache/zookeeper/pull/2141.

    Any blank log but the last means that transactions are lost, which must not be hidden."""
    paths = glob.glob(glob.escape(log_dir) + "/version-2/log.*")
    logs = [path for path in paths if re.search(r"/log\.[0-9a-f]+$", path)]
    logs.sort(key=lambda path: int(path.rpartition(".")[2], 16))
    blank = list(filter(is_blank, logs[-2:]))
    return blank if blank == logs[-1:] else []


def main(server: str, folder: str) -> None:
    for path in {"agent": find_dangling_runs, "zookeeper": find_blank_log}[server](folder):
        os.unlink(path)
        print(f"removed {path}, which a crash has left behind")


if __name__ == "__main__":
    main(*sys.argv[1:])
