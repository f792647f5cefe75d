"""Finds out whether this host can fetch tarballs, package files and images, without downloading them.

A download is a `Download` of provider/host/downloads.ts.
"""

import os
import re
from typing import Any, Dict, List, Optional

from host_base import run
from host_image import ImageRepository
from host_install import lacks_authorities, open_url
from host_packages import has_node, is_artifact_installed, package_manager
from host_restored import dnf_command, find_restored_artifact

Json = Dict[str, Any]


def open_manifest(download: Json) -> None:
    """Without the login, which the host gets later: a registry that asks for it is at least there."""
    image = download["image"]
    repository = ImageRepository(download["source"].rpartition(":")[0], None)
    url = f"{repository.url}/manifests/{image['digest']}"
    try:
        with repository.send_authorized(url, "HEAD") as answer:
            repository.check_status(url, answer.code)
    except RuntimeError as error:
        if "loginFile" not in image or not re.search(r"HTTP 40[13];", str(error)):
            raise


def explain_unreachable(download: Json) -> Optional[str]:
    """None if the source answers, or if the host does not need it."""
    import http.client

    if is_artifact_installed(download["sha256"]) or find_restored_artifact(download):
        return None
    try:
        if "image" in download:
            open_manifest(download)
        else:
            # Not HEAD: a signed URL is valid for one method only.
            open_url(download["source"]).close()
    except (OSError, ValueError, RuntimeError, http.client.HTTPException) as error:
        # The installation begins with ca-certificates.
        if lacks_authorities() and "certificate" in str(error).lower():
            return None
        return re.sub(r"^cannot fetch \S+ ", "", str(error))
    return None


def find_unreachable(downloads: List[Json]) -> List[Json]:
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(8) as pool:
        reasons = list(pool.map(explain_unreachable, downloads))
    return [{"download": one, "reason": reasons[index]} for index, one in enumerate(downloads) if reasons[index]]


def list_node_download(releases: Json) -> List[Json]:
    """The release of Node.js that the host will fetch, because the package in its current lists is too old."""
    release = releases.get(os.uname().machine)
    if release is None or has_node():
        return []
    if package_manager() == "apt":
        majors = re.findall(r"Candidate: (?:\d+:)?(\d+)", run("apt-cache", "policy", "nodejs")[1])
    else:
        majors = re.findall(r"^\d+", run(*dnf_command(), "repoquery", "--qf", "%{version}\n", "nodejs")[1], re.M)
    return [release] if majors and max(map(int, majors)) < 18 else []
