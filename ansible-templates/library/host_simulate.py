"""Finds out whether packages can be installed, with sources that the host need not have yet.

The package manager works on temporary copies, so the host's packages, sources and holds stay as they are. Request and
answer are `Installation` and `Simulation` of provider/host/simulation.ts.
"""

import contextlib
import fcntl
import glob
import json
import os
import re
import shutil
import tempfile
from typing import Any, Dict, List, Optional

from host_apt import apt_proxy, apt_setting, explain_apt_failure, list_removals
from host_base import must, os_release, read_bytes, run
from host_holds import package_lock, read_holds
from host_install import (
    choose_packages,
    download_key,
    find_mesos_name,
    find_python_package,
    is_available,
    lacks_authorities,
    refresh_lists,
)
from host_interrupted import is_due_to_interruption
from host_packages import list_missing_packages, package_manager, package_versions, was_installation_cut
from host_python import explain_old_python, find_python, parse_python_version
from host_replace import find_other_mesos
from host_restored import DNF_OPTIONS, dnf_command, lost_repository_ignored
from host_sources import find_unreachable, list_node_download

DNF_SOURCES = "/etc/yum.repos.d"

Json = Dict[str, Any]


def copy_files(source: str, target: str, pattern: str = "*") -> None:
    os.makedirs(target)
    for path in filter(os.path.isfile, glob.glob(os.path.join(source, pattern))):
        shutil.copy2(path, target)


def save_draft(path: str, data: bytes, mode: int = 0o600) -> None:
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode), "wb") as file:
        file.write(data)


def draft_sources(request: Json, present: str, folder: str) -> None:
    """Puts the host's sources and the planned ones into `folder`/sources, and the planned keys beside them."""
    copy_files(present, folder + "/sources")
    files = {path: text.encode() for path, text in request["sources"].items()}
    key = request.get("repositoryKey")
    if key:
        with lost_repository_ignored():
            files[key["path"]] = download_key(key["url"])
    keys = {path: f"{folder}/{os.path.basename(path)}" for path in files if not path.endswith((".list", ".repo"))}
    for path, data in files.items():
        if path in keys:
            # apt checks signatures as the user _apt.
            save_draft(keys[path], data, 0o644)
        else:
            save_draft(f"{folder}/sources/{os.path.basename(path)}", data)
    # In the host's own sources too: apt refuses two keys for one repository.
    for source in glob.glob(folder + "/sources/*"):
        for path, draft in keys.items():
            save_draft(source, read_bytes(source).replace(path.encode(), draft.encode()))


def read_dpkg_status() -> bytes:
    """Waits for another apt-get, such as cloud-init's: half-way through its work, dependencies are broken."""
    path = apt_setting("Dir::State::status/f")
    with contextlib.suppress(FileNotFoundError), open(os.path.dirname(path) + "/lock-frontend") as lock:
        fcntl.lockf(lock, fcntl.LOCK_SH)
    return read_bytes(path) or b""


def draft_apt(request: Json, folder: str) -> None:
    """From here on, this process's apt uses the copies."""
    draft_sources(request, apt_setting("Dir::Etc::sourceparts/d"), folder)
    # With the host's lists, only changes are downloaded.
    copy_files(apt_setting("Dir::State::lists/d"), folder + "/lists", "*_*")
    status = read_dpkg_status()
    for name in read_holds()["ours"]:
        held = rf"(?m)^(Package: {re.escape(name)}\n(?:.+\n)*?Status: )hold"
        status = re.sub(held.encode(), rb"\1install", status)
    save_draft(folder + "/status", status)
    os.makedirs(folder + "/cache/archives/partial")
    places = {"Etc::sourceparts": "sources", "State::lists": "lists", "State::status": "status", "Cache": "cache"}
    lines = [f'Dir::{name} "{folder}/{place}";' for name, place in places.items()]
    lines += [f'Dir::Log "{folder}";', 'APT::Get::AutomaticRemove "false";']
    # Hooks would tell other programs that the host's own lists are fresh.
    lines += [f"#clear APT::Update::{hook};" for hook in ("Pre-Invoke", "Post-Invoke", "Post-Invoke-Success")]
    # apt reads APT_CONFIG first, then apt.conf.d, and its main file last.
    main = read_bytes(apt_setting("Dir::Etc::main/f")) or b""
    save_draft(folder + "/last.conf", main + "\n".join(["", *lines, ""]).encode())
    first = read_bytes(os.environ.get("APT_CONFIG", "")) or b""
    save_draft(folder + "/first.conf", first + f'\nDir::Etc::main "{folder}/last.conf";\n'.encode())
    os.environ["APT_CONFIG"] = folder + "/first.conf"


def draft_dnf(request: Json, folder: str) -> None:
    """dnf keeps its cache by the URL of each source, so the installation can use it too."""
    draft_sources(request, DNF_SOURCES, folder)
    DNF_OPTIONS.append(f"--setopt=reposdir={folder}/sources,/etc/yum/repos.d,/etc/distro.repos.d")
    if read_holds()["ours"]:
        DNF_OPTIONS.append("--disableexcludes=main")


def simulate_apt(arguments: List[str], replaced: Optional[str]) -> List[str]:
    """The other packages that it would remove."""
    command = ["apt-get", "-q", "-y", "--simulate", "install", "--no-install-recommends", "--allow-downgrades"]
    status, out, err = run(*command, *arguments, *([replaced + "-"] if replaced else []))
    if status != 0:
        raise RuntimeError(explain_apt_failure(out, err))
    return [name for name in list_removals(out) if name != replaced]


def simulate_dnf(arguments: List[str], replaced: Optional[str]) -> List[str]:
    """dnf reports a conflict, and does not remove a package for it."""
    command = [word for word in dnf_command() if word != "-y"] + ["--assumeno", "--setopt=install_weak_deps=False"]
    if replaced:
        must("rpm", "--erase", "--test", replaced)
    status, out, err = run(*command, "install", *(["--allowerasing"] if replaced else []), *arguments)
    if status != 0 and "Operation aborted" not in out + err:
        raise RuntimeError((err or out.strip())[-1500:])
    return []


def lacks_python(environment: Json) -> bool:
    """A package with the environment's name takes its place."""
    package = {"name": os.path.basename(environment["prefix"])}
    return find_python(environment["minPython"]) is None and not package_versions([package])


def can_get_python(environment: Json, packages: List[Json]) -> bool:
    minimum = environment["minPython"]
    planned = [package["name"] for package in packages if re.match(r"python3\.\d+(-venv)?$", package["name"])]
    if any(parse_python_version(name) >= parse_python_version(minimum) for name in planned):
        return True
    return bool(is_available(os.path.basename(environment["prefix"])) or find_python_package(minimum))


def list_silent_repositories(request: Json) -> List[str]:
    """For a repository whose key cannot be had, so that the package manager cannot be asked."""
    lines = re.findall(r"^deb (?:\[.*\] )?(https?://\S+?)/? +(\S+)", "\n".join(request["sources"].values()), re.M)
    urls = [f"{url}/{suite}Release" if suite.endswith("/") else f"{url}/dists/{suite}/Release" for url, suite in lines]
    if any(apt_proxy(url.split("/")[2].rpartition("@")[2].partition(":")[0]) for url in urls):
        return []
    silent = find_unreachable([{"source": url, "sha256": "none"} for url in urls])
    return [f"cannot fetch {one['download']['source']}: {one['reason']}" for one in silent]


def simulate_in(folder: str, request: Json, packages: List[Json], environments: List[Json]) -> Json:
    draft, simulate = (draft_apt, simulate_apt) if package_manager() == "apt" else (draft_dnf, simulate_dnf)
    try:
        draft(request, folder)
    except RuntimeError as error:
        raise RuntimeError("\n".join([str(error), *list_silent_repositories(request)])) from None
    # apt only warns of a source that does not answer.
    failed_sources = re.findall(r"^Err:\d+ (.*\n.*)", refresh_lists() or "", re.M)
    # Only the drafted lists tell which Node.js the host would get.
    request.setdefault("downloads", []).extend(list_node_download(request.get("nodeReleases", {})))
    for environment in environments:
        if not can_get_python(environment, packages):
            return {"kind": "unsupported", "reason": explain_old_python(environment)}
    if not packages:
        return {"kind": "possible", "unmatched": []}
    mesos = find_mesos_name(packages)
    try:
        arguments = choose_packages(packages)
        removed = simulate(arguments, find_other_mesos(mesos) if mesos else None)
    except RuntimeError as error:
        raise RuntimeError("\n".join([str(error), *failed_sources])) from None
    if removed:
        return {"kind": "removes", "packages": removed}
    unmatched = [package["name"] for package in packages if package.get("siteVersion") and package["name"] in arguments]
    return {"kind": "possible", "unmatched": unmatched}


def simulate_installation(request: Json) -> Json:
    packages = list_missing_packages(request["packages"])
    environments = list(filter(lacks_python, request.get("environments", [])))
    if not packages and not environments:
        return {"kind": "possible", "unmatched": []}
    manager = package_manager()
    if manager in request.get("unsupported", {}):
        return {"kind": "unsupported", "reason": request["unsupported"][manager]}
    if manager is None or shutil.which("apt-get" if manager == "apt" else "dnf") is None:
        return {"kind": "unknown", "reason": "the host has neither apt nor dnf"}
    os.environ["LC_ALL"] = "C"
    os.umask(0o022)
    try:
        with package_lock(), tempfile.TemporaryDirectory(prefix="pulumi-mesos-", dir="/var/tmp") as folder:
            os.chmod(folder, 0o711)
            return simulate_in(folder, request, packages, environments)
    except OSError as error:
        return {"kind": "unknown", "reason": error.strerror or str(error)}
    except RuntimeError as error:
        if "No space left" in str(error):
            return {"kind": "unknown", "reason": "No space left on device"}
        if was_installation_cut() or is_due_to_interruption(str(error)):
            return {"kind": "unknown", "reason": "an interrupted installation has to be finished first"}
        if lacks_authorities() and "certificate" in str(error).lower():
            return {"kind": "unknown", "reason": "the host does not have ca-certificates yet"}
        return {"kind": "fails", "reason": str(error)}


def report_simulation(request: Json) -> None:
    system = os_release().get("PRETTY_NAME", "an unknown system")
    answer = simulate_installation(request)
    print(json.dumps({**answer, "system": system, "unreachable": find_unreachable(request.get("downloads", []))}))
