"""Takes one folder out of an image in a registry, without Docker. It follows OCI's distribution and image specs.

`artifact` is an `Artifact` of the kind `image` (site/plan/hostSpec.ts). Its digest vouches for the manifest, and the
manifest for the layers. No name from a layer is used on the disk before the whole folder has been checked.
"""

import base64
import hashlib
import io
import json
import os
import re
import shutil
import tarfile
import tempfile
from typing import IO, Any, Dict, List, Optional, Tuple

from host_base import read_bytes

Json = Dict[str, Any]
# By absolute path in the image: the header, and where the content of a file starts in the scratch file.
ImageTree = Dict[str, Tuple[tarfile.TarInfo, int]]

MANIFEST_TYPES = [
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.docker.distribution.manifest.v2+json",
]
# What the Mesos containerizer asks for, in both flavours (src/uri/fetchers/docker.cpp).
MESOS_MANIFEST_TYPES = [
    "application/vnd.docker.distribution.manifest." + name for name in ("v2+json", "v1+json", "v1+prettyjws")
]
MAX_MANIFEST_BYTES = 4 << 20
IMAGE_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


class ImageRepository:
    def __init__(self, url: str, login: Optional[bytes], timeout_sec: int = 60) -> None:
        self.timeout_sec = timeout_sec
        self.url = url
        self.basic = "Basic " + base64.b64encode(login).decode() if login else None
        self.authorization: Optional[str] = None

    def send(
        self, url: str, authorization: Optional[str], method: str = "GET", types: List[str] = MANIFEST_TYPES
    ) -> Any:
        """Returns the response, whatever its status."""
        import urllib.error  # Loading these takes longer than most changes of a host.
        import urllib.request

        request = urllib.request.Request(
            url, method=method, headers={"Accept": ", ".join(types), "User-Agent": "pulumi-mesos"}
        )
        if authorization:
            # Registries redirect to object stores, which must not get the login.
            request.add_unredirected_header("Authorization", authorization)
        # A web proxy would read a login that travels in plain text.
        proxies = urllib.request.ProxyHandler({} if authorization and request.type == "http" else None)
        try:
            return urllib.request.build_opener(proxies).open(request, timeout=self.timeout_sec)
        except urllib.error.HTTPError as refusal:
            return refusal

    def answer_challenge(self, challenge: str) -> Optional[str]:
        import urllib.parse

        if not challenge.lower().startswith("bearer "):
            return self.basic
        fields = dict(re.findall(r'(realm|service|scope)="([^"]*)"', challenge))
        realm = fields.pop("realm", "")
        if not realm.startswith("https://"):
            raise RuntimeError(f"the registry's token service {realm} does not use HTTPS")
        with self.send(realm + ("&" if "?" in realm else "?") + urllib.parse.urlencode(fields), self.basic) as answer:
            self.check_status(realm, answer.code)
            granted = json.loads(answer.read(MAX_MANIFEST_BYTES))
        return f"Bearer {granted.get('token') or granted.get('access_token')}"

    def send_authorized(self, url: str, method: str = "GET", types: List[str] = MANIFEST_TYPES) -> Any:
        answer = self.send(url, self.authorization, method, types)
        # A token may also expire between two layers.
        if answer.code != 401 or answer.geturl() != url:
            return answer
        answer.close()
        self.authorization = self.answer_challenge(answer.headers.get("WWW-Authenticate", ""))
        return self.send(url, self.authorization, method, types)

    def check_status(self, url: str, status: int) -> None:
        refused = "check `image.source` and the login" if self.basic else "a private image needs `image.loginSecret`"
        hints = {401: refused, 403: refused, 404: "check `image.source` and `image.sha256`"}
        if status != 200:
            raise RuntimeError(f"cannot fetch {url}: HTTP {status}; {hints.get(status, 'try again later')}")

    def download(self, section: str, digest: str, max_bytes: int, target: IO[bytes]) -> None:
        import http.client

        if not re.fullmatch(r"sha(256|512):[0-9a-f]+", digest):
            raise RuntimeError(f"the image has a digest of an unknown kind: {digest}")
        algorithm, _, expected = digest.partition(":")
        actual = hashlib.new(algorithm)
        url = f"{self.url}/{section}/{digest}"
        try:
            with self.send_authorized(url) as answer:
                self.check_status(url, answer.code)
                for part in iter(lambda: answer.read(min(1 << 20, max_bytes - target.tell())), b""):
                    actual.update(part)
                    target.write(part)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise RuntimeError(f"cannot fetch {url}: {error}") from error
        if actual.hexdigest() != expected:
            raise RuntimeError(f"{url} has the checksum {actual.hexdigest()}; the image was not installed")
        target.seek(0)

    def read_manifest(self, digest: str) -> Json:
        """For an index, that of this host's processor."""
        text = io.BytesIO()
        self.download("manifests", digest, MAX_MANIFEST_BYTES, text)
        manifest: Json = json.load(text)
        if "layers" in manifest:
            return manifest
        machine = os.uname().machine
        wanted = "linux/" + IMAGE_ARCHITECTURES.get(machine, machine)
        offered = {
            "{os}/{architecture}".format(**entry["platform"]) if "platform" in entry else wanted: entry["digest"]
            for entry in reversed(manifest["manifests"])
        }
        if wanted not in offered:
            raise RuntimeError(f"the image is for {', '.join(sorted(offered))}, but the host is {wanted}")
        return self.read_manifest(offered[wanted])


def probe_image(image: Dict[str, str]) -> Json:
    """Whether Mesos could pull it: an `ImageVerdict` of provider/functions/checkImages.ts.

    A registry hides formats that the client does not accept behind a 404, so the second request accepts all."""
    import http.client

    url = image["url"]
    repository = ImageRepository(url.rpartition("/manifests/")[0], image.get("login", "").encode(), timeout_sec=10)
    for types in (MESOS_MANIFEST_TYPES, MANIFEST_TYPES):
        try:
            with repository.send_authorized(url, "HEAD", types) as answer:
                status, served = answer.code, answer.headers.get("Content-Type", "")
        except (OSError, ValueError, RuntimeError, http.client.HTTPException) as error:
            # The hints of `check_status` are about the fields of a scheduler's image.
            return {"kind": "unknown", "reason": str(error).partition(";")[0]}
        if status == 200 and served.startswith((*MESOS_MANIFEST_TYPES, "application/json")):
            return {"kind": "usable"}
        if status == 200 and served.startswith(tuple(MANIFEST_TYPES)):
            return {"kind": "oci" if ".oci." in served else "list"}
    return {"kind": "missing"} if status == 404 else {"kind": "unknown", "reason": f"HTTP {status} from {url}"}


def probe_images(images: List[Dict[str, str]]) -> List[Json]:
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(16) as pool:
        return list(pool.map(probe_image, images))


def path_in_image(name: str) -> str:
    return os.path.normpath("/" + name.lstrip("/"))


def is_below(path: str, folder: str) -> bool:
    return path != folder and path.startswith(folder.rstrip("/") + "/")


def remove_hidden(tree: ImageTree, member: tarfile.TarInfo) -> None:
    """Removes what an entry hides of lower layers: `.wh.NAME` hides NAME, `.wh..wh..opq` all else in its folder."""
    parent, name = os.path.split(path_in_image(member.name))
    if name == ".wh..wh..opq":
        hidden = parent
    elif name.startswith(".wh.") or not member.isdir():
        hidden = os.path.join(parent, re.sub(r"^\.wh\.", "", name))
        tree.pop(hidden, None)
    else:
        return
    for path in [path for path in tree if is_below(path, hidden)]:
        del tree[path]


def apply_layer(tree: ImageTree, layer: tarfile.TarFile, folder: str, scratch: IO[bytes]) -> None:
    # First, because a whiteout does not apply to its own layer, wherever it stands.
    for member in layer:
        remove_hidden(tree, member)
    files = {path_in_image(member.name): member for member in layer if member.isfile()}
    for member in layer:
        path = path_in_image(member.name)
        if not is_below(path, folder) or "/.wh." in path:
            continue
        original = files.get(path_in_image(member.linkname)) if member.islnk() else member
        if original is None:
            tree[path] = tree.get(path_in_image(member.linkname), (member, 0))
            continue
        tree[path] = (original, scratch.tell())
        content = layer.extractfile(original) if original.isfile() else None
        if content:
            shutil.copyfileobj(content, scratch)


def safe_header(path: str, member: tarfile.TarInfo, folder: str) -> tarfile.TarInfo:
    """Owned by root, readable for the service's user, and without setuid. Links stay inside the folder."""
    header = tarfile.TarInfo(os.path.relpath(path, folder))
    header.mode = 0o755 if member.isdir() or member.mode & 0o111 else 0o644
    header.mtime = member.mtime
    if member.isfile():
        header.size = member.size
    elif member.isdir():
        header.type = tarfile.DIRTYPE
    elif member.issym():
        # Marathon's own image has an absolute one, bin/start.
        target = path_in_image(os.path.join(os.path.dirname(path), member.linkname))
        if target != folder and not is_below(target, folder):
            raise RuntimeError(f"{path} in the image is a link to {target}, which is outside {folder}")
        header.type, header.linkname = tarfile.SYMTYPE, os.path.relpath(target, os.path.dirname(path))
    else:
        raise RuntimeError(f"{path} in the image is neither a file, a folder, nor a link to one in {folder}")
    return header


def write_image_tree(tree: ImageTree, folder: str, scratch: IO[bytes], archive: tarfile.TarFile) -> None:
    # Every folder gets an entry, with which tar replaces a link that an earlier release has left in its place.
    implied = tarfile.TarInfo()
    implied.type = tarfile.DIRTYPE
    for path in list(tree):
        parent = os.path.dirname(path)
        while parent != folder:
            if not tree.setdefault(parent, (implied, 0))[0].isdir():
                raise RuntimeError(f"{path} in the image is below {parent}, which is not a folder")
            parent = os.path.dirname(parent)
    for path in sorted(tree):
        member, start = tree[path]
        scratch.seek(start)
        archive.addfile(safe_header(path, member, folder), scratch)


def save_image(artifact: Json, path: str) -> None:
    """Writes the content of the image's folder as a tarball."""
    image, work = artifact["image"], os.path.dirname(path)
    folder = path_in_image(image["folder"])
    login = read_bytes(image["loginFile"]) if "loginFile" in image else None
    repository = ImageRepository(artifact["source"].rpartition(":")[0], login)
    tree: ImageTree = {}
    with tempfile.TemporaryFile(dir=work) as scratch:
        for layer in repository.read_manifest(image["digest"])["layers"]:
            if not layer["mediaType"].endswith(("tar", "gzip")):
                raise RuntimeError(f"the image has a layer of the type {layer['mediaType']}; push it with gzip")
            with tempfile.TemporaryFile(dir=work) as blob:
                repository.download("blobs", layer["digest"], layer["size"], blob)
                with tarfile.open(fileobj=blob) as archive:
                    apply_layer(tree, archive, folder, scratch)
        program = os.path.join(folder, image.get("program", ""))
        if not tree or ("program" in image and program not in tree):
            raise RuntimeError(f"the image has no {program}; set `image.folder` to the folder with bin/ and lib/")
        with tarfile.open(path, "w") as archive:
            write_image_tree(tree, folder, scratch, archive)
