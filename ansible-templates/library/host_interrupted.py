"""Repairs what a power cut or a killed process leaves of an installation."""

import glob
import os
import re
from typing import Callable, Dict, List

from host_apt import apt_setting
from host_base import remove_files, run
from host_packages import package_manager


def read_unfinished_packages() -> Dict[str, bool]:
    """The packages that dpkg has begun with, and whether each must be unpacked again."""
    listing = run("dpkg-query", "-W", "-f", "${Package} ${db:Status-Eflag} ${db:Status-Status}\n")[1]
    found = re.findall(r"^(\S+) (\S+) (half-\S+|unpacked|triggers-\S+)$", listing, re.M)
    return {name: flag == "reinstreq" or status == "half-installed" for name, flag, status in found}


def is_due_to_interruption(apt_error: str) -> bool:
    if "dpkg was interrupted" in apt_error:
        return True
    return bool(re.search("--fix-broken|needs to be reinstalled", apt_error) and read_unfinished_packages())


def finish_dpkg_run(package_files: List[str], install: Callable[..., str]) -> None:
    """`package_files` may have packages that no repository has. `install` runs `apt-get install`."""
    dpkg = ["dpkg", "--force-confdef", "--force-confold"]
    unfinished = read_unfinished_packages()
    for path in package_files:
        if unfinished.get(run("dpkg-deb", "--field", path, "Package")[1].strip()):
            run(*dpkg, "--unpack", path)
    # It fails for packages whose dependencies were not unpacked yet, but apt works again afterwards.
    run(*dpkg, "--configure", "--pending")
    unfinished = read_unfinished_packages()
    if unfinished:
        install("--fix-broken", "--reinstall", *(name for name, is_partial in unfinished.items() if is_partial))


def discard_downloads() -> None:
    """Package managers do not sync their downloads, and later trust them by their times and sizes."""
    if package_manager() == "apt":
        lists = glob.glob(apt_setting("Dir::State::lists/d") + "*_*")
        remove_files(list(filter(os.path.isabs, lists)), [])
        run("apt-get", "clean")
    elif package_manager() == "dnf":
        run("dnf", "-q", "clean", "all")
