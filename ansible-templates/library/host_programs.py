"""Copies the installed Mesos, Marathon or Metronome for a backup, and takes such a copy back.

`program` is a `PlannedProgram` of operations/rescue/programs/hosts.ts.
"""

import glob
import gzip
import json
import os
import shutil
import sys
import tarfile
import tempfile
from typing import IO, Any, Dict, Optional

from host_base import ROOT_FILE, make_directory, must, os_release, read_bytes, remove_files, run, write_file
from host_install import CACHE, save_checked
from host_packages import artifact_stamp, is_artifact_installed, package_manager, package_versions
from host_repack import repack_deb
from host_restored import programs_folder

Json = Dict[str, Any]


def find_installed(program: Json) -> Optional[Json]:
    """`package` and `version`, or `prefix` and `files`."""
    if "artifact" in program:
        digest = program["artifact"]["sha256"]
        return json.loads(read_bytes(artifact_stamp(digest))) if is_artifact_installed(digest) else None
    name = program["package"]["name"]
    version = package_versions([program["package"]]).get(name)
    return {"package": name, "version": version} if version else None


def describe_program(program: Json) -> Json:
    """A repository may have a build for each system, and an image one for each processor."""
    release, system = os_release(), os.uname().machine
    if "package" in program:
        system = f"{release.get('ID')} {release.get('VERSION_ID', '').partition('.')[0]} {system}"
    installed = find_installed(program) or {}
    package: Json = {key: installed[key] for key in ("package", "version") if key in installed}
    return {"system": system, "isInstalled": bool(installed), "hasDnf": package_manager() == "dnf", **package}


def package_suffix() -> str:
    return ".deb" if package_manager() == "apt" else ".rpm"


def find_package_file(folder: str, name: str, version: str) -> Optional[str]:
    query = ["dpkg-deb", "-W", "--showformat", "${Package} ${Version}"]
    if package_manager() == "dnf":
        query = ["rpm", "-qp", "--qf", "%{NAME} %{VERSION}-%{RELEASE}"]
    paths = glob.glob(f"{folder}/*{package_suffix()}")
    return next((path for path in paths if run(*query, path)[1] == f"{name} {version}"), None)


def download_package(artifact: Optional[Json], name: str, version: str, folder: str) -> None:
    if artifact is not None:
        if "://" in artifact["source"]:
            save_checked(artifact, None, folder + "/download")
            os.rename(folder + "/download", folder + "/download" + package_suffix())
    elif package_manager() == "apt":
        must("env", "-C", folder, "apt-get", "-q", "download", f"{name}={version}")
    else:
        # `dnf download` is a plugin that minimal systems lack. A held package is an excluded one.
        options = ["--disableexcludes=all", "--setopt=*.skip_if_unavailable=True", "--downloadonly"]
        must("dnf", "-q", "-y", *options, "--destdir", folder, "reinstall", f"{name}-{version}")


def obtain_package(program: Json, name: str, version: str, folder: str) -> str:
    """The original file if it can still be had, or else one that is made from the installed files."""
    path = find_package_file(programs_folder(), name, version)
    if path:
        return path
    reason = "the package source does not have this version"
    try:
        download_package(program.get("artifact"), name, version, folder)
        path = find_package_file(folder, name, version)
    except (OSError, RuntimeError) as error:
        reason = " ".join(str(error).split())
    if path is None and package_manager() != "apt":
        fix = f"put its .rpm file into {programs_folder()} on this host; rpmrebuild can make one"
        raise RuntimeError(f"{name} {version} cannot be downloaded ({reason}): {fix}")
    return path or repack_deb(name, folder)


def send_program(program: Json, output: IO[bytes]) -> None:
    """Writes the package file, or a tarball of the installed files."""
    installed = find_installed(program)
    if installed is None:
        raise RuntimeError("it is no longer installed")
    if "files" in installed:
        with gzip.GzipFile("", "wb", 1, output, mtime=0) as packed, tarfile.open(fileobj=packed, mode="w") as archive:
            for name in installed["files"]:
                archive.add(os.path.join(installed["prefix"], name), name, recursive=False)
        return
    os.makedirs(CACHE, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as folder:
        path = obtain_package(program, installed["package"], installed["version"], folder)
        with open(path, "rb") as file:
            shutil.copyfileobj(file, output)


def receive_program(kept: Json, upload: IO[bytes]) -> None:
    """It replaces an earlier copy of the program. Only root may read it: a repacked one has a host's settings."""
    make_directory(programs_folder(), **dict(ROOT_FILE, mode="0700"))
    stem = os.path.join(programs_folder(), kept["name"])
    path = stem + (package_suffix() if "package" in kept else ".tgz")
    remove_files([stem + suffix for suffix in (".json", ".deb", ".rpm", ".tgz")], [])
    save_checked(kept, upload, stem + ".part")
    os.rename(stem + ".part", path)
    write_file(stem + ".json", json.dumps(dict(kept, path=path)).encode(), ROOT_FILE)


def serve_programs(action: str, argument: Any) -> None:
    try:
        if action == "describe":
            print(json.dumps([describe_program(program) for program in argument]))
        elif action == "send":
            send_program(argument, sys.stdout.buffer)
        else:
            receive_program(argument, sys.stdin.buffer)
    except (OSError, RuntimeError) as error:
        sys.exit(" ".join(str(error).split()))
