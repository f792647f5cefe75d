"""Makes a package file from an installed Debian package, whose source may be gone."""

import os
import re
import shutil
import subprocess
import tempfile

from host_base import must


def repack_deb(name: str, folder: str) -> str:
    """Returns the path of the new file in `folder`. It has the package's files as they are now."""
    with tempfile.TemporaryDirectory(dir=folder) as tree:
        os.chmod(tree, 0o755)
        paths = [path for path in must("dpkg-query", "-L", name).splitlines() if path.startswith("/")]
        # /lib and /bin are directories in a package, even where the host has links.
        parents = {os.path.dirname(path) for path in paths}
        for path in filter(os.path.lexists, paths):
            if path in parents or (os.path.isdir(path) and not os.path.islink(path)):
                os.makedirs(tree + path, exist_ok=True)
            else:
                os.makedirs(os.path.dirname(tree + path), exist_ok=True)
                shutil.copy2(path, tree + path, follow_symlinks=False)
        control = os.path.join(tree, "DEBIAN")
        os.mkdir(control, 0o755)
        for path in must("dpkg-query", "--control-path", name).splitlines():
            shutil.copy(path, os.path.join(control, path.rpartition(".")[2]))
        status = subprocess.check_output(["dpkg-query", "-s", name])
        with open(os.path.join(control, "control"), "wb") as file:
            file.write(re.sub(rb"(?m)^(Status|Config-Version|Conffiles):.*\n( .*\n)*", b"", status))
        with open(os.path.join(control, "conffiles"), "wb") as file:
            conffiles = re.findall(rb"(?m)^ (/\S+) [0-9a-f]{32}$", status)
            file.writelines(path + b"\n" for path in conffiles if os.path.isfile(path))
        target = os.path.join(folder, name + ".deb")
        must("dpkg-deb", "-Zgzip", "-z1", "--build", tree, target)
    return target
