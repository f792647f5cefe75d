"""The digests of a run's remote inputs, which only its tasks can read. folder.ts reads the same two files."""

import contextlib
import os
import re
from typing import Dict, List, Optional

# Has lines `URL SHA256`. The last one of a URL counts.
DOWNLOADS = "_downloads"
# Exists once the run's results are out of date, and lists the URLs that have had other contents since.
OUTDATED = "_outdated"


def read_digests(folder: str) -> Dict[str, str]:
    with contextlib.suppress(FileNotFoundError), open(f"{folder}/{DOWNLOADS}", encoding="utf-8") as file:
        return dict(re.findall(r"(?m)^(\S+) ([0-9a-f]{64})$", file.read()))
    return {}


def append(path: str, lines: List[str]) -> None:
    if lines:
        with open(path, "a", encoding="utf-8") as file:
            # A power cut may have left half a line.
            print("", *lines, sep="\n", file=file, flush=True)
            os.fsync(file.fileno())


class Downloads:
    def __init__(self, reference_folder: Optional[str]) -> None:
        self._digests = read_digests(".")
        self._reference_folder = reference_folder
        self._of_reference = read_digests(reference_folder) if reference_folder else {}

    def note(self, digests: Dict[str, str]) -> None:
        """For what a result was made from. It cannot be compared with a reference that was made from something else."""
        self._digests.update(digests)
        append(DOWNLOADS, [f"{url} {sha256}" for url, sha256 in digests.items()])
        changed = [url for url, sha256 in digests.items() if self._of_reference.get(url, sha256) != sha256]
        for folder in (".", self._reference_folder):
            append(f"{folder}/{OUTDATED}", changed)

    def compare(self, url: str, sha256: str) -> None:
        """For what the storage has now. A run of version 1.4 has no digests, and gets those of this time."""
        if url not in self._digests:
            self.note({url: sha256})
        elif self._digests[url] != sha256:
            append(OUTDATED, [url])
