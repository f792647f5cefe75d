"""Puts a snapshot of `backup.data` in place. It writes nothing to the store. Python 3.6.

A request is a `Transfer` of operations/rescue/data/hostData.ts.
"""

import contextlib
import os
import shutil
import stat
from typing import Iterator, List, Optional

from mesos_contents import MIB, list_sparse, walk
from mesos_directories import Owners, has_files, is_unfinished, replace_contents, require_consent, spare_folder
from mesos_holds import hold, release
from mesos_mounts import is_below, read_mounts, require_mounted
from mesos_records import update_record
from mesos_restic import Json, Repository
from mesos_series import Claims, read_mark, write_mark
from mesos_stores import StoreError, is_full

# Their free space does not tell how much fits.
COMPRESSING = ("btrfs", "zfs")
ROOM_FIX = "make room; existing data stays on the disk during a restore, so move it elsewhere if both do not fit"


@contextlib.contextmanager
def stopped(units: List[str], path: str) -> Iterator[None]:
    """The units stay stopped, also across a reboot, for as long as the directory has only a part of the data."""
    holds = [{"unit": unit, "mode": "stopped"} for unit in units]
    try:
        for one in holds:
            hold(one)
        yield
    finally:
        if not is_unfinished(path):
            for one in holds:
                release(one)


class Restore:
    def __init__(self, settings: Json, request: Json) -> None:
        self.settings = settings
        self.request = request
        self.snapshot: Json = request["snapshot"]
        self.date_ms: int = self.snapshot.get("dateMs", self.snapshot["timeMs"])
        self.path: str = os.path.realpath(request["path"])
        require_mounted(self.path)
        self.source = settings["host"] if "path" in settings else request.get("source", self.snapshot["source"])
        self.place = {"source": self.source, "path": self.path}
        self.repository = Repository(settings, self.snapshot["host"])
        self.claims = Claims(settings)
        self.spare = spare_folder(self.path)
        # Names the files that could not be read.
        self.damage = ""

    def keeps_files(self) -> bool:
        """Files under a volume's id may be from a disk that has survived, but also from before it moved away."""
        if self.request["existing"] != "keep" or not has_files(self.path) or is_unfinished(self.path):
            return False
        mark = read_mark(self.settings, self.place)
        is_own: bool = self.snapshot["host"] == self.settings["host"]
        if mark is None:
            claim = self.claims.latest(self.source)
            return claim == 0 or (is_own and claim == int(self.snapshot["tags"].get("generation", 0)))
        is_current = is_own or mark["timeMs"] >= self.snapshot["timeMs"]
        return is_current and not self.claims.is_given_up(self.source, mark)

    def require_room(self) -> None:
        mounts = read_mounts()
        point = max((one for one in mounts if is_below(self.path, one)), key=len, default="/")
        status = os.statvfs(point)
        # The restore first removes what an earlier attempt has left.
        leftovers = (one for name in ("partial", "incomplete", "damaged") for one in walk(f"{self.spare}/{name}", []))
        free = status.f_bfree * status.f_frsize + sum(512 * file.st_blocks for _, file in leftovers)
        needed = int(self.snapshot["tags"].get("bytes", 0))
        if needed > free and status.f_blocks and mounts.get(point) not in COMPRESSING:
            sizes = f"needs {needed / MIB:.1f} MiB, but {point} has {free / MIB:.1f} MiB free"
            raise ValueError(f"{self.path} {sizes}; {ROOM_FIX}")

    def probe(self) -> int:
        """Refuses what would fail. Returns the number of files that have changed since the snapshot."""
        if self.keeps_files():
            return 0
        self.repository.run("snapshots", "--no-lock", self.snapshot["id"])
        self.require_room()
        files = (status for _, status in walk(self.path, []) if not stat.S_ISDIR(status.st_mode))
        return sum(1000 * status.st_mtime > self.date_ms for status in files)

    def set_damaged_aside(self, target: str, damaged: List[str]) -> None:
        """restic leaves them with zeros in place of the blocks that it could not read."""
        # Over SSH, Python 3.6 may take file names for ASCII.
        for name in (os.fsdecode(one.encode()) for one in damaged):
            if os.path.isfile(f"{target}/{name}"):
                os.makedirs(os.path.dirname(f"{self.spare}/damaged/{name}"), exist_ok=True)
                os.rename(f"{target}/{name}", f"{self.spare}/damaged/{name}")
        with open(f"{self.spare}/damaged.txt", "w", encoding="utf8", errors="replace") as out:
            out.writelines(f"{name}\n" for name in damaged)
        more = f" and {len(damaged) - 5} more" if len(damaged) > 5 else ""
        self.damage = f"{', '.join(damaged[:5])}{more} (listed in {out.name})"

    def fetch(self, target: str) -> None:
        incomplete = f"{self.spare}/incomplete"
        for folder in (incomplete, f"{self.spare}/damaged"):
            shutil.rmtree(folder, ignore_errors=True)
        try:
            damaged = self.repository.restore(self.snapshot["id"], target, list_sparse(self.snapshot["tags"]))
            # On a full disk, Debian 11's restic only reports damaged files. Writing their list reveals the cause.
            if damaged:
                self.set_damaged_aside(target, damaged)
        except (StoreError, OSError) as error:
            # A failure of SFTP is the store's.
            if is_full(error) and "SSH_FX" not in str(error):
                shutil.rmtree(f"{self.spare}/damaged", ignore_errors=True)
                with contextlib.suppress(FileNotFoundError):
                    os.remove(f"{self.spare}/damaged.txt")
                raise ValueError(f"the snapshot does not fit on the disk of {self.path}; {ROOM_FIX}") from error
            raise
        if not damaged:
            # Version 1.3 saved only the folders of some overlay file systems.
            if int(self.snapshot["tags"].get("files", 0)) and not has_files(target):
                raise ValueError(
                    f"{self.path} was not changed, because the snapshot lacks the files that it should have; "
                    "choose another snapshot with --at"
                )
            return
        if not self.request.get("acceptsDamage"):
            os.rename(target, incomplete)
            consent = f"{self.settings['cluster']}:data:{self.settings['name']}@{self.settings['host']}"
            raise ValueError(
                f"{self.path} was not changed, because restic cannot restore {self.damage}; "
                f"all other files are in {incomplete}; choose another snapshot with --at, "
                f"or do without the damaged files by running with PULUMI_MESOS_CONFIRM={consent}"
            )

    def begin_generation(self) -> None:
        time_ms, origin = self.snapshot["timeMs"], self.snapshot.get("owner") or self.snapshot["source"]
        # A later snapshot may be ahead of this host's clock, and would seem to be from after this restore.
        after_ms = max(time_ms, self.request.get("afterMs", 0))
        mark = {"generation": max(self.claims.next_generation(self.source, origin), after_ms + 1), "timeMs": time_ms}
        mark["restoredId"] = self.snapshot["id"]
        if "path" not in self.settings:
            mark.update(formerSource=origin, instance=self.snapshot["tags"]["instance"])
        elif origin not in self.settings["hosts"]:
            mark["formerHost"] = origin
        write_mark(self.settings, self.place, mark)
        update_record(self.settings["name"], time=self.date_ms // 1000, error="")

    def run(self) -> Optional[str]:
        """Returns where the former data is, or ""; None if it stays in place."""
        former = None
        if not self.keeps_files():
            may_replace = self.request["existing"] != "refuse"
            # A refusal must not cost the services their running work.
            require_consent(self.path, may_replace)
            with stopped(self.settings.get("units", []), self.path):
                former = replace_contents(self.path, Owners(self.snapshot["tags"]), self.fetch, may_replace)
        self.begin_generation()
        return former
