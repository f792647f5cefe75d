"""Reads which packages, package files and tarballs are installed."""
import json
import re
import shutil

from host_base import STATE, os_release, read_bytes, run
from host_intact import are_files_intact

NODE_PATH = "/opt/pulumi-mesos/node/bin:/usr/bin"


def package_manager():
    """The system's own one, "apt" or "dnf", or None. That a program exists proves nothing: EL has a package of dpkg."""
    release = os_release()
    family = {release.get("ID"), *release.get("ID_LIKE", "").split()}
    if family & {"debian", "ubuntu"}:
        return "apt"
    return "dnf" if family & {"rhel", "centos", "fedora"} else None


def package_names(package):
    """The planned name of a package, and those that it may have on this system, in order of preference."""
    return [package["name"], *package.get("otherNames", {}).get(package_manager(), [])]


def package_versions(packages):
    """Installed version by planned name, without packages that are not installed."""
    names = [name for package in packages for name in package_names(package)]
    query = {"apt": ["dpkg-query", "-W", "-f", "${Package} ${db:Status-Status} ${Version}\n"],
             "dnf": ["rpm", "-q", "--qf", "%{NAME} installed %{VERSION}-%{RELEASE}\n"]}.get(package_manager())
    if not names or query is None:
        return {}
    try:
        listing = run(*query, *names)[1]
    except FileNotFoundError:
        # An image may come without its system's package manager.
        return {}
    installed = dict(re.findall(r"^(\S+) installed (\S+)$", listing, re.M))
    return {package["name"]: installed[name]
            for package in packages for name in reversed(package_names(package)) if name in installed}


def list_missing_packages(packages):
    """As `isInstalled` in provider/host/inspect.ts."""
    versions = package_versions(packages)

    def is_installed(package):
        installed, wanted = versions.get(package["name"]), package.get("version")
        if installed is None or wanted is None:
            return installed is not None
        if package_manager() != "dnf":
            return installed == wanted
        return f"{installed}-".startswith(re.sub(r"^\d+:", "", wanted) + "-")

    return [package for package in packages if not is_installed(package)]


def has_node():
    """Whether the host has a Node.js that is new enough for the site's programs."""
    program = shutil.which("node", path=NODE_PATH)
    try:
        version = program and re.match(r"v(\d+)\.", run(program, "--version")[1])
    except OSError:
        # Another service of the host is still unpacking it, or it is for another processor.
        return False
    return bool(version) and int(version.group(1)) >= 18


def artifact_stamp(sha256):
    return "%s/artifacts/%s" % (STATE, sha256)


def is_artifact_installed(sha256):
    """Whether the package or the files are still intact: the stamp also outlives a package that was removed by hand."""
    try:
        installed = json.loads(read_bytes(artifact_stamp(sha256)) or b"")
    except ValueError:
        return False
    if "package" in installed:
        return package_versions([{"name": installed["package"]}]).get(installed["package"]) == installed["version"]
    return are_files_intact(installed)


def installation_mark() -> str:
    """This file has the id of the boot from the start of an installation until all of it is on the disk."""
    return STATE + "/installing"


def current_boot() -> bytes:
    return read_bytes("/proc/sys/kernel/random/boot_id") or b""


def was_installation_cut() -> bool:
    return read_bytes(installation_mark()) not in (None, current_boot())
