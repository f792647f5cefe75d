"""Files, accounts and commands: what all files of this folder use."""
import grp
import hashlib
import os
import pwd
import shutil
import stat
import subprocess
import tempfile

# Where digests of started units and contents of installed artifacts are recorded.
STATE = "/var/lib/pulumi-mesos"
ROOT_FILE = {"mode": "0644", "owner": "root", "group": "root"}


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def read_bytes(path):
    """Content of a file, or None if it does not exist."""
    try:
        with open(path, "rb") as f:
            return f.read()
    except (FileNotFoundError, NotADirectoryError):
        return None
    except IsADirectoryError:
        # Docker creates an empty folder when it is told to mount a file that does not exist yet.
        if os.listdir(path):
            raise
        return None


def account_name(lookup, number):
    try:
        return lookup(number)[0]
    except KeyError:
        return str(number)


def user_id(name):
    """Uid, or None if there is no such user."""
    try:
        return pwd.getpwnam(name).pw_uid
    except KeyError:
        return None


def permissions(path):
    """Mode, owner and group, as requests give them."""
    s = os.stat(path)
    return {
        "mode": "%04o" % stat.S_IMODE(s.st_mode),
        "owner": account_name(pwd.getpwuid, s.st_uid),
        "group": account_name(grp.getgrgid, s.st_gid),
    }


def file_state(path):
    """Digest and permissions of a file, and its content; both None if it does not exist."""
    data = read_bytes(path)
    return (None, None) if data is None else ({"sha256": sha256(data), **permissions(path)}, data)


def make_directory(path, mode="0755", owner="root", group="root"):
    # Missing parents must not get the login's umask.
    if not os.path.isdir(os.path.dirname(os.path.abspath(path))):
        make_directory(os.path.dirname(os.path.abspath(path)))
    os.makedirs(path, exist_ok=True)
    os.chmod(path, int(mode, 8))
    shutil.chown(path, owner, group)


def write_file(path, data, want):
    """Replaces the file in one step: after a power cut, either the old or the new content is there."""
    parent = os.path.dirname(path)
    if not os.path.isdir(parent):
        make_directory(parent)
    fd, temporary = tempfile.mkstemp(prefix=".pulumi-mesos-", dir=parent)
    try:
        with os.fdopen(fd, "wb") as f:
            os.fchmod(f.fileno(), int(want["mode"], 8))
            os.fchown(f.fileno(), pwd.getpwnam(want["owner"]).pw_uid, grp.getgrnam(want["group"]).gr_gid)
            f.write(data)
            f.flush()
            os.fsync(f.fileno())
        if os.path.isdir(path) and not os.path.islink(path):
            os.rmdir(path)
        os.replace(temporary, path)
    except BaseException:
        os.unlink(temporary)
        raise
    sync_folder(parent)


def sync_folder(path: str) -> None:
    """Waits until its new and removed names are on the disk."""
    folder = os.open(path, os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def sync_filesystems(*paths: str) -> None:
    """Waits until all that was written to their file systems is on the disk. That is faster than syncing each file."""
    must("sync", "-f", *{os.stat(path).st_dev: path for path in paths if os.path.exists(path)}.values())


def remove_files(paths, changes):
    """Returns those that existed."""
    present = [path for path in paths if os.path.lexists(path)]
    for path in present:
        os.unlink(path)
        changes.append("removed %s" % path)
    return present


def run(*argv):
    """Exit status, output and error output of a command."""
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.PIPE, stdin=subprocess.DEVNULL,
                          encoding="utf8", errors="replace", check=False)
    return done.returncode, done.stdout, done.stderr.strip()


def must(*argv):
    """Output of a command; raises RuntimeError with the end of its error output if it fails."""
    code, out, err = run(*argv)
    if code:
        raise RuntimeError("%s: %s" % (" ".join(argv), (err or out.strip())[-800:] or "exit status %d" % code))
    return out


def os_release():
    release = {}
    for line in (read_bytes("/etc/os-release") or b"").decode().splitlines():
        key, _, value = line.partition("=")
        release[key] = value.strip().strip('"')
    return release
