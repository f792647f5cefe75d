"""Stores of backups: a folder, a folder on another machine (SSH), or an S3-compatible store. A backup appears there complete or not at all."""
import configparser
import contextlib
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import urllib.parse

from mesos_mounts import require_mounted, sync_folder
from mesos_ssh import PROGRAM, run_command

# For one command on the other machine.
REMOTE_SEC = 1800
MANIFEST = "manifest.json"
PROBE = ".write-test"


class StoreError(Exception):
    pass


def is_full(error: object) -> bool:
    """Only the text of an error tells. Version 3 of SFTP has no code for a full disk, and reports a general failure."""
    return re.search(r"no space left|quota ?exceeded|exceeded.*quota|StorageFull|free (disk|drive) threshold|SSH_FX_FAILURE", str(error), re.I) is not None


class FolderStore:
    """A folder of this host. It should be mounted from another machine, or the backups are lost with the host."""

    def __init__(self, path):
        require_mounted(path)
        self.root = path

    def check_writable(self):
        os.makedirs(self.root, exist_ok=True)
        with tempfile.TemporaryFile(prefix=PROBE, dir=self.root) as probe:
            probe.write(b"\n")

    def list(self):
        return os.listdir(self.root) if os.path.isdir(self.root) else []

    names = list

    def read(self, folder, name):
        with open(os.path.join(self.root, folder, name), "rb") as file:
            return file.read()

    def publish(self, folder, files):
        unfinished = os.path.join(self.root, f".{folder}.new")
        shutil.rmtree(unfinished, ignore_errors=True)
        os.makedirs(unfinished, 0o700)
        try:
            for name, content in files.items():
                with open(os.open(os.path.join(unfinished, name), os.O_WRONLY | os.O_CREAT, 0o600), "wb") as out:
                    out.write(content)
                    out.flush()
                    os.fsync(out.fileno())
            sync_folder(unfinished)
            os.rename(unfinished, os.path.join(self.root, folder))
            sync_folder(self.root)
        finally:
            shutil.rmtree(unfinished, ignore_errors=True)

    def remove(self, folder):
        shutil.rmtree(os.path.join(self.root, folder))


class SshStore:
    """A folder on another machine. `ssh_options` name the key for backups and the known host keys."""

    def __init__(self, url, ssh_options):
        parsed = urllib.parse.urlsplit(url)
        self.root = parsed.path.rstrip("/")
        port = [] if parsed.port is None else ["-p", str(parsed.port)]
        target = parsed.hostname if parsed.username is None else f"{parsed.username}@{parsed.hostname}"
        self.login = ["-o", "BatchMode=yes", "-o", "ConnectTimeout=10", *ssh_options, *port, target]

    def run(self, command, data=b""):
        output, failure = run_command(self.login, command, data, REMOTE_SEC)
        if failure:
            raise StoreError(f"{self.login[-1]}: {failure}")
        return output

    def quote(self, *names):
        return shlex.quote("/".join([self.root, *names]))

    def check_writable(self):
        self.run(f"umask 077 && mkdir -p {self.quote()} && echo >{self.quote(PROBE)} && rm -f {self.quote(PROBE)}")

    def list(self):
        return self.run(f"test ! -d {self.quote()} || ls -1A {self.quote()}").decode(errors="replace").splitlines()

    names = list

    def read(self, folder, name):
        return self.run(f"cat {self.quote(folder, name)}")

    def publish(self, folder, files):
        unfinished = self.quote(f".{folder}.new")
        # To cat, a connection that breaks is the end of the file.
        or_give_up = f"|| {{ rm -rf {unfinished}; exit 1; }}"
        self.run(f"umask 077 && rm -rf {unfinished} && mkdir -p {unfinished}")
        for name, content in files.items():
            path = self.quote(f".{folder}.new", name)
            self.run(f"umask 077 && cat >{path} && test $(wc -c <{path}) -eq {len(content)} {or_give_up}", content)
        self.run(f"sync; mv {unfinished} {self.quote(folder)} && sync {or_give_up}")

    def remove(self, folder):
        self.run(f"rm -rf {self.quote(folder)}")


class SftpStore(SshStore):
    """The same with a key that mesos_gate.py confines, which runs no commands. Its folders have only files."""

    def run(self, command, data=b""):
        """`command` has a line for each of sftp's commands. One that begins with "-" may fail."""
        options = ["-P" if word == "-p" else word for word in self.login]
        result = subprocess.run(["sftp", "-S", PROGRAM, "-b", "-", *options], input=command.encode(), stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=REMOTE_SEC, check=False)
        if result.returncode != 0:
            lines = result.stderr.decode(errors="replace").strip().splitlines()
            # "Connection closed" follows the reason. "Failure" is sftp's word for the general error.
            reason = next((line for line in reversed(lines) if not line.startswith("Connection closed")), "the connection was closed")
            raise StoreError(f"{self.login[-1]}: {re.sub(': Failure$', ': SSH_FX_FAILURE; the store may be full', reason.strip())}")
        return result.stdout

    def quote(self, *names):
        return f'"{"/".join([self.root, *names])}"'

    def check_writable(self):
        """The key may write nothing but backups."""

    def list(self):
        try:
            lines = self.run(f"cd {self.quote()}\nls -1a\n").decode(errors="replace").splitlines()
        except StoreError as error:
            if "No such file" not in str(error):
                raise
            return []
        return [line for line in lines if not line.startswith("sftp>") and line not in (".", "..")]

    names = list

    def read(self, folder, name):
        with tempfile.NamedTemporaryFile(dir="/var/tmp") as copy:
            self.run(f'get {self.quote(folder, name)} "{copy.name}"\n')
            return copy.read()

    def publish(self, folder, files):
        unfinished = f".{folder}.new"
        with tempfile.TemporaryDirectory(dir="/var/tmp") as local:
            for name, content in files.items():
                with open(os.path.join(local, name), "wb") as out:
                    out.write(content)
            puts = "".join(f'put -f "{local}/{name}" {self.quote(unfinished, name)}\n' for name in files)
            try:
                self.run(f"-mkdir {self.quote(unfinished)}\n{puts}rename {self.quote(unfinished)} {self.quote(folder)}\n")
            except StoreError:
                with contextlib.suppress(StoreError):
                    self.remove(unfinished)
                raise

    def remove(self, folder):
        self.run(f"-rm {self.quote(folder)}/*\nrmdir {self.quote(folder)}\n")


def use_proxies_of_timers() -> None:
    """A login has the web proxy of /etc/environment, and a timer does not. A restore must take the way by which the backups were stored."""
    # systemd sets this for its units.
    if "INVOCATION_ID" in os.environ:
        return
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    with contextlib.suppress(OSError, subprocess.CalledProcessError):
        text = subprocess.check_output(["systemctl", "show-environment"], stderr=subprocess.DEVNULL).decode(errors="replace")
        os.environ.update(re.findall(r"(?im)^(\w+_proxy)=(?:\$')?(.*?)'?$", text))


class S3Store:
    """A folder in a bucket. S3 cannot rename, so a backup is complete when its manifest exists: that is written last and removed first."""

    def __init__(self, url, s3):
        # Only hosts with this kind of store have Debian's python3-boto3.
        import boto3  # pylint: disable=import-outside-toplevel
        import botocore.config  # pylint: disable=import-outside-toplevel
        import botocore.exceptions  # pylint: disable=import-outside-toplevel

        use_proxies_of_timers()
        parsed = urllib.parse.urlsplit(url)
        self.bucket = parsed.hostname
        self.prefix = parsed.path.strip("/") + "/" if parsed.path.strip("/") else ""
        key = configparser.ConfigParser(interpolation=None)
        with open(s3["keyFile"], encoding="utf8") as text:
            key.read_file(text)
        # From 1.36, boto3 sends checksums in trailers and no Content-Length, which older stores refuse. Earlier versions lack these options.
        known = botocore.config.Config.OPTION_DEFAULTS
        plain = {name: "when_required" for name in ("request_checksum_calculation", "response_checksum_validation") if name in known}
        self.client = boto3.client(
            "s3", endpoint_url=s3["endpoint"], region_name=s3["region"], config=botocore.config.Config(s3={"addressing_style": "path"}, **plain),
            aws_access_key_id=key["default"]["aws_access_key_id"], aws_secret_access_key=key["default"]["aws_secret_access_key"])
        self.errors = (botocore.exceptions.ClientError, botocore.exceptions.BotoCoreError)

    def call(self, operation, **arguments):
        try:
            return getattr(self.client, operation)(Bucket=self.bucket, **arguments)
        except self.errors as error:
            raise StoreError(f"{self.bucket}: {error}") from error

    def keys(self, prefix="", **options):
        """Keys relative to the store's folder."""
        keys, token = [], {}
        while True:
            page = self.call("list_objects_v2", Prefix=self.prefix + prefix, **options, **token)
            keys += [entry["Key"][len(self.prefix):] for entry in page.get("Contents", [])]
            keys += [entry["Prefix"][len(self.prefix):] for entry in page.get("CommonPrefixes", [])]
            if not page.get("IsTruncated"):
                return keys
            # Skips the apps' data, which may be millions of objects. "0" follows "/".
            is_in_data = not options and bool(keys) and keys[-1].startswith("restic/") and "StartAfter" not in token
            token = {"StartAfter": self.prefix + "restic0"} if is_in_data else {"ContinuationToken": page["NextContinuationToken"]}

    def names(self):
        """All files and folders, whether they are backups or not."""
        return [key.rstrip("/") for key in self.keys(Delimiter="/") if key]

    def check_writable(self):
        self.call("put_object", Key=self.prefix + PROBE, Body=b"\n")
        # A bucket that forbids deletions can still take the backup.
        with contextlib.suppress(StoreError):
            self.call("delete_object", Key=self.prefix + PROBE)

    def list(self):
        return [folder for folder, _, name in (key.partition("/") for key in self.keys()) if name == MANIFEST]

    def read(self, folder, name):
        return self.call("get_object", Key=f"{self.prefix}{folder}/{name}")["Body"].read()

    def publish(self, folder, files):
        try:
            for name in sorted(files, key=lambda name: name == MANIFEST):
                self.call("put_object", Key=f"{self.prefix}{folder}/{name}", Body=files[name])
        except StoreError:
            # A single object is there whole or not at all, and may be an earlier one.
            if len(files) > 1:
                with contextlib.suppress(StoreError):
                    self.remove(folder)
            raise

    def remove(self, folder):
        for key in sorted(self.keys(f"{folder}/"), key=lambda key: not key.endswith(f"/{MANIFEST}")):
            self.call("delete_object", Key=self.prefix + key)


def open_store(settings):
    location = settings["to"]
    if location.startswith("ssh://"):
        return (SftpStore if settings.get("isConfined") else SshStore)(location, settings["sshOptions"])
    return S3Store(location, settings["s3"]) if location.startswith("s3://") else FolderStore(location)
