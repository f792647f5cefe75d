"""Keeps aliBuild's packages on this host until the whole build has passed.

aliBuild's rsync store (1.17.48, sync.py, RsyncRemoteSync) uploads each package as soon as it is built, and to the
store that it reads from, whatever --write-store says. It stops if the store has no version of a package yet, and
rebuilds everything if the store is briefly unavailable. Here, new packages are copied to --write-store, which is a
folder, packages may be new to the store, and an unavailable store is waited for.
"""

import glob
import json
import os
import shutil
import subprocess
import sys
import time
from contextlib import contextmanager
from functools import partial
from typing import Any, Iterator, List, Set

from alibuild_helpers import sync
from public import PublicStore, Spec

# rsync's exit statuses. The store is unavailable if there is no server, no connection, a broken one, or a time-out.
NO_SUCH_FILE, UNAVAILABLE = 23, (5, 10, 12, 30, 35)
RETRY_SEC = float(os.environ.get("STAGE_RETRY_SEC", "2"))


class StagedSync(sync.RsyncRemoteSync):
    """Records each package in the file `record`, and copies its log to the folder `logs`."""

    remoteStore: str

    def __init__(
        self, *args: str, record: str, logs: str, patience_sec: float, public_stores: List[str], password_file: str
    ) -> None:
        super().__init__(*args)
        self.record, self.logs, self.patience_sec, self.password_file = record, logs, patience_sec, password_file
        self.public_stores = [PublicStore(url, self.architecture, self.workdir) for url in public_stores]
        # Names of packages.
        self.fetched_links: Set[str] = set()
        self.imported: Set[str] = set()
        # Names of tarballs.
        self.installed: Set[str] = set()

    @contextmanager
    def logged_in(self) -> Iterator[None]:
        """Only for rsync: a recipe may print its environment."""
        with open(self.password_file, encoding="utf-8") as file:
            os.environ["RSYNC_PASSWORD"] = file.read().strip()
        try:
            yield
        finally:
            del os.environ["RSYNC_PASSWORD"]

    def list_path(self, path: str) -> int:
        command = ["rsync", "--list-only", "--contimeout=20", "--timeout=60", f"{self.remoteStore}/{path}"]
        with self.logged_in():
            return subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False).returncode

    def is_unavailable(self) -> bool:
        return self.list_path("") in UNAVAILABLE

    def wait_for_store(self) -> None:
        deadline = time.monotonic() + self.patience_sec
        has_printed = False
        while self.is_unavailable():
            if time.monotonic() > deadline:
                sys.exit(f"ERROR: the store has not answered for {self.patience_sec} s")
            if not has_printed:
                print("waiting for the store", flush=True)
            has_printed = True
            time.sleep(RETRY_SEC)

    def fetch_tarball(self, spec: Spec) -> None:
        folders = [sync.resolve_store_path(self.architecture, package_hash) for package_hash in spec["remote_hashes"]]
        while True:
            self.wait_for_store()
            with self.logged_in():
                super().fetch_tarball(spec)
            if any(glob.glob(os.path.join(self.workdir, folder, "*.tar.gz")) for folder in folders):
                return
            # Either the store does not have the package, or it has become unavailable.
            if not self.is_unavailable():
                return

    def fetch_symlinks(self, spec: Spec) -> None:
        if spec["package"] in self.fetched_links:
            return
        self.fetched_links.add(spec["package"])
        links = sync.resolve_links_path(self.architecture, spec["package"])
        self.fetch_own_links(spec, links)
        targets = [os.readlink(entry) for entry in glob.glob(f"{self.workdir}/{links}/*") if os.path.islink(entry)]
        if any(f"/{package_hash}/" in target for package_hash in spec["remote_hashes"] for target in targets):
            return
        if any(store.take(spec, self.installed) for store in self.public_stores):
            self.imported.add(spec["package"])
            return
        for store in self.public_stores:
            store.reserve_revisions(spec)

    def fetch_own_links(self, spec: Spec, links: str) -> None:
        os.makedirs(os.path.join(self.workdir, links), exist_ok=True)
        while True:
            self.wait_for_store()
            if self.list_path(f"{links}/") == NO_SUCH_FILE:
                return
            try:
                with self.logged_in():
                    super().fetch_symlinks(spec)
                return
            except SystemExit:
                if not self.is_unavailable():
                    raise

    def upload_symlinks_and_tarball(self, spec: Spec) -> None:
        self.installed.add("{package}-{version}-{revision}.{}.tar.gz".format(self.architecture, **spec))
        imported = spec["package"] in self.imported
        reused = bool(spec.get("cachedTarball")) and not imported
        if not reused:
            remote_store, self.remoteStore = self.remoteStore, self.writeStore
            try:
                super().upload_symlinks_and_tarball(spec)
            finally:
                self.remoteStore = remote_store
        log = os.path.join(self.workdir, "BUILD", spec["hash"], "log")
        if os.path.exists(log):
            shutil.copyfile(log, os.path.join(self.logs, spec["package"] + ".log"))
        package = {"name": spec["package"], **{key: str(spec[key]) for key in ("version", "revision", "hash")}}
        with open(self.record, "a", encoding="utf-8") as record:
            record.write(json.dumps({**package, "reused": reused, "imported": imported}) + "\n")


def install(**settings: Any) -> None:
    sync.RsyncRemoteSync = partial(StagedSync, **settings)
