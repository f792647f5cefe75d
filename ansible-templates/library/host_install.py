"""Installs packages, package files, tarballs, images and Python environments with the host's own apt-get, dnf, tar and pip."""
import base64
import contextlib
import glob
import hashlib
import json
import os
import re
import shutil
import tarfile
import tempfile
import time
from typing import Any, Dict, Iterator, List, Optional

from host_apt import apt_proxy, explain_apt_failure
from host_base import ROOT_FILE, must, read_bytes, remove_files, run, sync_filesystems, sync_folder, write_file
from host_holds import holds_lifted, package_lock
from host_image import save_image
from host_intact import measure_files
from host_interrupted import discard_downloads, finish_dpkg_run, is_due_to_interruption
from host_packages import (artifact_stamp, current_boot, has_node, installation_mark, is_artifact_installed, package_manager,
                           package_names, package_versions, was_installation_cut)
from host_python import (NEWER_PYTHONS, can_create_environment, create_environment, explain_old_python, find_python,
                         parse_python_version)
from host_replace import MESOS_FILE, find_other_mesos, replace_deb, units_kept_startable
from host_restored import SOURCE_ERRORS, dnf_command, find_restored_artifact, find_restored_package, lost_repository_ignored, programs_folder
from host_units import find_rivals

CACHE = "/var/cache/pulumi-mesos"
# Time to wait for another apt-get, such as cloud-init's, seconds.
APT_LOCK_SEC = 300
# Packages of Mesos enable all of these, on every host.
PACKAGED_UNITS = ["mesos-master.service", "mesos-agent.service", "mesos-slave.service"]
# As in 1.11.0-0.7.1.ubuntu2404.
SYSTEM_SUFFIX = re.compile(r"[.~+](debian|ubuntu|el|centos|almalinux|rocky)[\d._]+$")


def lacks_authorities():
    """A minimal Debian trusts no certificate authority, so it can fetch nothing over HTTPS."""
    return package_manager() == "apt" and not os.path.exists("/etc/ssl/certs/ca-certificates.crt")


def finish_dpkg() -> None:
    def install(*arguments: str) -> str:
        refresh_lists()
        return apt_install_once(*arguments)

    with packaged_units_disabled():
        finish_dpkg_run(glob.glob(CACHE + "/*/*.deb") + glob.glob(programs_folder() + "/*.deb"), install)


@contextlib.contextmanager
def surviving_power_cuts() -> Iterator[None]:
    """Repairs what the last installation has left, if a power cut has ended it. The caller has the lock."""
    was_cut = was_installation_cut()
    if was_cut:
        discard_downloads()
    write_file(installation_mark(), current_boot(), ROOT_FILE)
    try:
        if was_cut and package_manager() == "apt":
            finish_dpkg()
        for folder in glob.glob(CACHE + "/install-*") if was_cut else []:
            shutil.rmtree(folder)
        yield
    finally:
        # Neither rpm nor the scripts of packages sync what they write.
        sync_filesystems("/etc", "/opt", "/usr", "/var/cache", "/var/lib")
        os.unlink(installation_mark())
        sync_folder(os.path.dirname(installation_mark()))


@contextlib.contextmanager
def installing():
    os.environ.update(LC_ALL="C", DEBIAN_FRONTEND="noninteractive", NEEDRESTART_SUSPEND="1")
    os.umask(0o022)
    with package_lock(), holds_lifted(), units_kept_startable(), surviving_power_cuts():
        if lacks_authorities():
            # A host without package sources may not need them.
            with contextlib.suppress(RuntimeError, FileNotFoundError):
                refresh_lists()
                apt_install("ca-certificates")
        yield


def finish_installation() -> List[str]:
    with installing():
        return ["finished an interrupted installation"]


def apt_get(*arguments):
    """apt's own time-out does not cover the lock of the package lists."""
    deadline = time.monotonic() + APT_LOCK_SEC
    while True:
        # Without a terminal of its own, dpkg writes its reasons to the error output.
        status, out, err = run("apt-get", "-q", "-y", "-o", "Dpkg::Use-Pty=0", *arguments)
        if status == 0:
            return out
        if "Could not get lock" not in err or time.monotonic() > deadline:
            raise RuntimeError("apt-get %s: %s" % (" ".join(arguments), explain_apt_failure(out, err)))
        time.sleep(2)


def apt_install_once(*arguments, may_remove=False):
    return apt_get("-o", "Dpkg::Options::=--force-confdef", "-o", "Dpkg::Options::=--force-confold",
                   "install", *["--no-remove"] * (not may_remove), "--no-install-recommends", "--allow-downgrades", *arguments)


def apt_install(*arguments: str, may_remove: bool = False) -> str:
    """It also gets past an interrupted run of dpkg that somebody else had started."""
    try:
        return apt_install_once(*arguments, may_remove=may_remove)
    except RuntimeError as error:
        if not is_due_to_interruption(str(error)):
            raise
    finish_dpkg()
    return apt_install_once(*arguments, may_remove=may_remove)


@lost_repository_ignored()
def refresh_lists():
    if package_manager() == "apt":
        return apt_get("update")
    return must(*dnf_command(), "--refresh", "makecache")


def is_available(name):
    if package_manager() == "apt":
        return bool(re.search(r"Candidate: \d", run("apt-cache", "policy", name)[1]))
    return bool(run(*dnf_command(), "repoquery", name)[1].strip())


def find_site_version(name, wanted):
    """The version that the site runs, or its build for this host's system; None if no repository has either."""
    if package_manager() == "apt":
        versions = re.findall(r"^[^|]*\| *(\S+) *\|.*Packages$", run("apt-cache", "madison", name)[1], re.M)
    else:
        versions = run(*dnf_command(), "repoquery", "--qf", "%{version}-%{release}\n", name)[1].split()
    builds = [version for version in versions if SYSTEM_SUFFIX.sub("", version) == SYSTEM_SUFFIX.sub("", wanted)]
    return wanted if wanted in versions else next(iter(builds), None)


def package_argument(package):
    """The first of its names that a repository has, with the planned version or that of the site."""
    names = package_names(package)
    name = names[0] if len(names) == 1 else next(filter(is_available, names), None)
    if name is None:
        raise RuntimeError("no repository of the host has %s" % " or ".join(names))
    version = package.get("version") or (package.get("siteVersion") and find_site_version(name, package["siteVersion"]))
    return name + ("=" if package_manager() == "apt" else "-") + version if version else name


def choose_packages(packages):
    return [find_restored_package(package) or package_argument(package) for package in packages]


def find_mesos_name(packages):
    return next((package["name"] for package in packages if package.get("provides", package["name"]) == "mesos"), None)


@contextlib.contextmanager
def packaged_units_disabled() -> Iterator[None]:
    """Disables the units of Mesos that an installation enables."""
    before = find_rivals(PACKAGED_UNITS)
    yield
    for name in find_rivals(PACKAGED_UNITS):
        if name not in before and not os.path.exists("/etc/systemd/system/" + name):
            must("systemctl", "-q", "disable", "--now", name)


@packaged_units_disabled()
def run_package_manager(arguments, mesos=None, dnf_options=()):
    """Installs packages, also older versions.

    `mesos` is the name of the first package, if that is one of Mesos. It replaces any other."""
    old = mesos and find_other_mesos(mesos)
    if package_manager() != "apt":
        dnf = [*dnf_command(), "--setopt=install_weak_deps=False"]
        if old:
            # It fails if other packages need the old one, which dnf would remove too.
            must("rpm", "--erase", "--test", old)
            must(*dnf, "--setopt=clean_requirements_on_remove=False", "swap", *dnf_options, old, arguments[0])
        must(*dnf, "install", *dnf_options, *arguments)
    elif old:
        replace_deb(old, mesos, arguments, apt_install, CACHE)
    else:
        apt_install(*arguments)


def install_packages(packages):
    with installing():
        refresh_lists()
        arguments = choose_packages(packages)
        run_package_manager(arguments, find_mesos_name(packages[:1]),
                            ["--setopt=localpkg_gpgcheck=False"] * any(map(find_restored_package, packages)))
    return ["installed " + ", ".join(arguments)]


def open_url(url, proxy=None):
    """Like `urlopen`, and a URL may contain a login, which is not passed on in redirects."""
    import urllib.parse  # Loading these takes longer than most changes of a host.
    import urllib.request
    parts = urllib.parse.urlsplit(url)
    login, _, server = parts.netloc.rpartition("@")
    request = urllib.request.Request(parts._replace(netloc=server).geturl(), headers={"User-Agent": "pulumi-mesos"})
    if login:
        request.add_unredirected_header("Authorization", b"Basic " + base64.b64encode(urllib.parse.unquote_to_bytes(login)))
    # A web proxy would read a login that travels in plain text.
    is_direct = login and parts.scheme == "http"
    proxies = urllib.request.ProxyHandler({} if is_direct else {parts.scheme: proxy} if proxy else None)
    try:
        return urllib.request.build_opener(proxies).open(request, timeout=60)
    except OSError as error:
        raise RuntimeError("cannot fetch %s: %s" % (request.full_url, error))


def binary_key(data):
    """OpenPGP keys without their armor (RFC 4880, section 6.2). Minimal systems have no gpg to remove it."""
    blocks = re.findall(b"-----BEGIN PGP PUBLIC KEY BLOCK-----(.*?)-----END", data, re.S)
    keys = b"".join(base64.b64decode(re.sub(b"(?m)^(.*:.*|=....\r?)$", b"", block)) for block in blocks) or data
    if not keys or keys[0] < 0x80:
        raise RuntimeError("the URL of the repository's key does not serve an OpenPGP key")
    return keys


def download_key(url):
    """Through apt's proxy, and else without it: a mere cache of packages refuses HTTPS."""
    import urllib.parse
    host = urllib.parse.urlsplit(url).hostname
    proxy = apt_proxy(host) if host and shutil.which("apt-config") and not re.match("http://[^/]*@", url) else None
    errors = []
    for way in [proxy, None] if proxy else [None]:
        try:
            with open_url(url, way) as answer:
                return binary_key(answer.read(1 << 20))
        except RuntimeError as error:
            errors.append("%s (through apt's proxy %s)" % (error, way.rpartition("@")[2]) if way else str(error))
    raise RuntimeError("; ".join(errors))


def fetch_key(key):
    data = None
    with installing() if lacks_authorities() else contextlib.ExitStack(), lost_repository_ignored():
        data = download_key(key["url"])
    if data is None or read_bytes(key["path"]) == data:
        return []
    write_file(key["path"], data, ROOT_FILE)
    return ["file " + key["path"]]


def save_checked(artifact, upload, path):
    """Copies `upload`, an open file, or downloads the artifact."""
    digest = hashlib.sha256()
    with upload or open_url(artifact["source"]) as source, open(path, "wb") as target:
        for part in iter(lambda: source.read(1 << 20), b""):
            digest.update(part)
            target.write(part)
        target.flush()
        os.fsync(target.fileno())
    if digest.hexdigest() != artifact["sha256"]:
        raise RuntimeError("the file has the SHA-256 checksum %s, not %s; it was not installed"
                           % (digest.hexdigest(), artifact["sha256"]))


def install_package_file(path):
    refresh_lists()  # for its dependencies
    if package_manager() == "apt":
        out = must("dpkg-deb", "-W", "--showformat", "${Package}\n${Version}", path)
        files, options = must("dpkg-deb", "-c", path), []
    else:
        out = must("rpm", "-qp", "--qf", "%{NAME}\n%{VERSION}-%{RELEASE}", path)
        # Its checksum vouches for it. The signatures of its dependencies are still checked.
        files, options = must("rpm", "-qlp", path), ["--setopt=localpkg_gpgcheck=False"]
    name, version = out.split("\n")[:2]
    run_package_manager([path], name if MESOS_FILE in files else None, options)
    return {"package": name, "version": version}


def remove_earlier_release(prefix, files):
    """Removes files that only an earlier tarball had: two versions of a jar must not be in one class path."""
    for stamp in glob.glob(artifact_stamp("*")):
        earlier = json.loads(read_bytes(stamp) or b"{}")
        if earlier.get("prefix") != prefix:
            continue
        for name in {os.path.normpath(name) for name in earlier["files"]} - set(files):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                os.unlink(os.path.join(prefix, name))
        os.unlink(stamp)


def unpack_tarball(artifact, path):
    with tarfile.open(path) as archive:
        names = [member.name for member in archive if not member.isdir()]
    if not names or any(name.startswith("/") or ".." in name.split("/") for name in names):
        raise RuntimeError("the tarball is empty, or has files outside its folder")
    depth = 1 + names[0].startswith("./") if artifact.get("hasTopFolder") else 0
    if len({tuple(name.split("/")[:depth]) for name in names}) > 1 or names[0].count("/") < depth:
        raise RuntimeError("the tarball must have all its files in one folder, as the published releases do")
    files = sorted(os.path.normpath(name.split("/", depth)[-1]) for name in names)
    if shutil.which("tar") is None:
        run_package_manager(["tar"])
    os.makedirs(artifact["prefix"], exist_ok=True)
    must("tar", "-x", "--no-same-owner", "--strip-components=%d" % depth, "-C", artifact["prefix"], "-f", path)
    remove_earlier_release(artifact["prefix"], files)
    return {"prefix": artifact["prefix"], "files": files, "sizes": measure_files(artifact["prefix"], files)}


def find_python_package(minimum: str) -> Optional[str]:
    names = NEWER_PYTHONS if package_manager() == "dnf" else []
    suitable = [name for name in names if parse_python_version(name) >= parse_python_version(minimum)]
    return next(filter(is_available, suitable), None)


def provide_python(environment: Dict[str, Any]) -> str:
    """Installs what the host lacks to create the environment, and returns the interpreter."""
    minimum = environment.get("minPython", "3")
    package = None if find_python(minimum) else find_python_package(minimum)
    if package:
        run_package_manager([package])
    python = find_python(minimum)
    if python is None:
        raise RuntimeError(explain_old_python(environment))
    if not can_create_environment(python):
        run_package_manager([os.path.basename(python) + ("-venv" if package_manager() == "apt" else "-pip")])
    return python


def install_environment(artifact, lock_file):
    """A package with the environment's name comes first: a site may have built it from a lock file of its own."""
    package = {"name": os.path.basename(artifact["prefix"])}
    if not package_versions([package]):
        refresh_lists()
        if not is_available(package["name"]):
            return create_environment(artifact, lock_file, provide_python(artifact))
        # dpkg would unpack it through the link to an environment that was made here.
        if os.path.islink(artifact["prefix"]):
            os.unlink(artifact["prefix"])
        run_package_manager([package["name"]])
    return {"package": package["name"], "version": package_versions([package])[package["name"]]}


def install_artifact(artifact, upload=None):
    """Installs a package file, a tarball, an image or a Python environment, and records what it has installed."""
    with installing():
        # Another service of the host may have installed it meanwhile.
        if is_artifact_installed(artifact["sha256"]):
            return []
        restored = find_restored_artifact(artifact)
        if restored:
            # A backup has the files as they were installed.
            artifact = dict(artifact, hasTopFolder=False)
        os.makedirs(CACHE, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix="install-", dir=CACHE) as folder:
            suffix, install = {
                "tarball": (".tar", lambda path: unpack_tarball(artifact, path)),
                "image": (".tar", lambda path: unpack_tarball(artifact, path)),
                "python": (".txt", lambda path: install_environment(artifact, path)),
                "package": (".deb" if package_manager() == "apt" else ".rpm", install_package_file),
            }[artifact["kind"]]
            path = os.path.join(folder, artifact["sha256"] + suffix)
            if restored:
                save_checked(restored, open(restored["path"], "rb"), path)
            elif artifact["kind"] == "image":
                save_image(artifact, path)
            else:
                save_checked(artifact, upload, path)
            # An earlier record must not vouch for a repair that is interrupted.
            remove_files([artifact_stamp(artifact["sha256"])], [])
            installed = install(path)
        sync_filesystems(installed.get("prefix", "/usr"))
        write_file(artifact_stamp(artifact["sha256"]), json.dumps(installed).encode(), ROOT_FILE)
    name = artifact["prefix"] if artifact["kind"] == "python" else artifact["source"].partition("?")[0]
    return ["installed " + os.path.basename(name)]


def install_node(artifact, upload=None):
    """Installs a release of Node.js, unless the system's package has brought one that is new enough."""
    if has_node():
        return []
    fix = "the host's system has no Node.js 18 or newer; set `nodejs` in the stack file to a release for this host"
    try:
        changes = install_artifact(artifact, upload) if artifact else []
    except RuntimeError as error:
        raise RuntimeError("%s; %s" % (error, fix))
    if not has_node():
        raise RuntimeError(fix)
    return changes


def report_changes(function, **arguments):
    """Calls a function that changes the host, and prints its changes or its error as JSON."""
    try:
        print(json.dumps({"changes": function(**arguments)}))
    except (OSError, KeyError, RuntimeError, tarfile.TarError) as error:
        print(json.dumps({"error": "\n".join([str(error), *SOURCE_ERRORS])}))
