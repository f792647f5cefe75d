"""Replaces one package of Mesos with another. Apache's and clusterd's have the same files, but declare no conflict."""

import contextlib
import os
import re
import tempfile
from typing import Callable, Iterator, List, Optional

from host_apt import list_removals
from host_base import read_bytes, run
from host_packages import package_manager
from host_repack import repack_deb

# Every package of Mesos has it.
MESOS_FILE = "/usr/libexec/mesos/mesos-containerizer"
MESOS_UNITS = ["/etc/systemd/system/mesos-master.service", "/etc/systemd/system/mesos-agent.service"]


def find_other_mesos(name: str) -> Optional[str]:
    """The installed package of Mesos, unless it has this name."""
    if not os.path.lexists(MESOS_FILE):
        return None
    query = ["dpkg-query", "-S"] if package_manager() == "apt" else ["rpm", "--qf", "%{NAME}:", "-qf"]
    status, out, _ = run(*query, MESOS_FILE)
    owner: str = out.partition(":")[0]
    return owner if status == 0 and owner != name else None


def replace_deb(old: str, new: str, arguments: List[str], install: Callable[..., str], cache: str) -> None:
    """Installs `arguments`, which include `new`, and removes `old` in the same transaction.

    apt removes first and cannot roll back, so a copy of `old` is kept until the end."""
    transaction = [*arguments, old + "-"]
    others = set(list_removals(install("--simulate", *transaction, may_remove=True))) - {old}
    if others:
        raise RuntimeError(
            f"replacing {old} with {new} would also remove {', '.join(sorted(others))}; "
            f"remove them first, or install versions that do not depend on {old}"
        )
    os.makedirs(cache, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=cache) as folder:
        copy = repack_deb(old, folder)
        try:
            install(*transaction, may_remove=True)
        except RuntimeError as error:
            if find_other_mesos(new) == old:
                raise
            run("dpkg", "--remove", "--force-remove-reinstreq", new)
            status, _, reason = run("dpkg", "--force-confold", "--install", copy)
            if status == 0:
                raise RuntimeError(f"{error}\n{old} was put back") from None
            kept = os.path.join(cache, os.path.basename(copy))
            os.replace(copy, kept)
            raise RuntimeError(f"{error}\n{old} could not be put back from {kept}: {reason}") from None


@contextlib.contextmanager
def units_kept_startable() -> Iterator[None]:
    """Links programs that move between sbin and bin: each unit keeps the old path until its own turn comes."""
    text = b"\n".join(read_bytes(path) or b"" for path in MESOS_UNITS).decode()
    programs = list(filter(os.path.exists, re.findall(r"/\S+/s?bin/mesos-(?:master|agent)\b", text)))
    try:
        yield
    finally:
        for program in programs:
            prefix, folder, name = program.rsplit("/", 2)
            moved = os.path.join(prefix, "bin" if folder == "sbin" else "sbin", name)
            if not os.path.lexists(program) and os.path.exists(moved):
                os.makedirs(os.path.dirname(program), exist_ok=True)
                os.symlink(moved, program)
