"""Takes packages from a public store, in the form of aliBuild's https store, instead of compiling them.

A tarball names its own revision, and those of the packages that it needs at run time. It is therefore taken only if all
of them can have the same revisions in the site's store.
"""

import os
import subprocess
from typing import Any, Dict, List, Optional, Set

import requests
from alibuild_helpers import sync

Spec = Dict[str, Any]


class PublicStore:
    def __init__(self, url: str, architecture: str, workdir: str) -> None:
        self.url, self.architecture, self.workdir = url.rstrip("/"), architecture, workdir
        self.client = sync.HttpRemoteSync(self.url, architecture, workdir, False)
        self.is_reachable: Optional[bool] = None

    def list_names(self, folder: str) -> List[str]:
        if self.is_reachable is None:
            # Asked once: aliBuild's client would wait a minute for each request.
            try:
                requests.head(self.url + "/", timeout=30)
                self.is_reachable = True
            except requests.RequestException as error:
                print(f"WARNING: building without the public store {self.url}: {error}", flush=True)
                self.is_reachable = False
        entries = self.client.getRetry(f"{self.url}/{folder}/") if self.is_reachable else None
        return [os.path.basename(entry["name"]) for entry in entries or []]

    def list_tarballs(self, spec: Spec, folder: str) -> List[str]:
        """Those of the package's version."""
        prefix, suffix = "{package}-{version}-".format(**spec), f".{self.architecture}.tar.gz"
        names = [name for name in self.list_names(folder) if name.startswith(prefix) and name.endswith(suffix)]
        return [name for name in names if name[len(prefix) : -len(suffix)].isdigit()]

    def link_path(self, spec: Spec, name: str) -> str:
        return os.path.join(self.workdir, sync.resolve_links_path(self.architecture, spec["package"]), name)

    def add_link(self, spec: Spec, name: str, package_hash: str) -> None:
        target = f"../../{self.architecture}/store/{package_hash[:2]}/{package_hash}/{name}"
        os.symlink(target, self.link_path(spec, name))

    def find_obstacle(self, spec: Spec, name: str, installed: Set[str]) -> Optional[str]:
        if os.path.lexists(self.link_path(spec, name)):
            return "the site's store has another package of this name"
        release = name[: -len(f".{self.architecture}.tar.gz")]
        needed = set(self.list_names(f"TARS/{self.architecture}/dist-runtime/{spec['package']}/{release}")) - {name}
        if len(needed) < len(spec["full_runtime_requires"]):
            return "the list of its dependencies is incomplete"
        if needed - installed:
            return f"it needs {min(needed - installed)}, which has another revision in the site's store"
        return None

    def download(self, folder: str, name: str) -> bool:
        path = os.path.join(self.workdir, folder, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        if not self.client.getRetry(f"{self.url}/{folder}/{name}", path, redirect_base=self.url):
            return False
        # aliBuild's client saves an error page as the tarball.
        if subprocess.run(["gzip", "-t", path], stderr=subprocess.DEVNULL, check=False).returncode == 0:
            return True
        os.unlink(path)
        return False

    def take(self, spec: Spec, installed: Set[str]) -> bool:
        """Puts the package where aliBuild finds it. `installed` has the names of the tarballs of this build."""
        for package_hash in spec["remote_hashes"]:
            folder = sync.resolve_store_path(self.architecture, package_hash)
            for name in self.list_tarballs(spec, folder):
                obstacle = self.find_obstacle(spec, name, installed)
                if obstacle is None and self.download(folder, name):
                    self.add_link(spec, name, package_hash)
                    return True
                print(f"WARNING: not taking {name} from {self.url}: {obstacle or 'the download failed'}", flush=True)
        return False

    def reserve_revisions(self, spec: Spec) -> None:
        """Keeps aliBuild from choosing a revision that the public store uses."""
        for name in self.list_tarballs(spec, sync.resolve_links_path(self.architecture, spec["package"])):
            if not os.path.lexists(self.link_path(spec, name)):
                self.add_link(spec, name, "0" * 40)
