"""One backup of an entry of `backup.data`: saves, reads back, and only then prunes. Python 3.6."""

import contextlib
import math
import os
import pwd
import signal
import subprocess
import tempfile
import time
from typing import Dict, Iterator, List, Optional

from mesos_claims import claim_store, require_current
from mesos_contents import Contents
from mesos_directories import NOT_DATA, describe_owners, has_files, is_unfinished
from mesos_history import History
from mesos_mounts import require_mounted
from mesos_records import read_record, update_record
from mesos_restic import Json, Repository, hosts_location, set_location
from mesos_series import APART, Claims, read_mark, write_mark
from mesos_stores import MANIFEST, StoreError, is_full, open_store

FAILURES = (StoreError, ValueError, KeyError, OSError, subprocess.SubprocessError)
# Each backup reads back one share of the repository.
SHARE_BYTES = 1 << 30
MAX_SHARES = 30


def format_run(time_ms: int) -> str:
    return f"run={time_ms / 1000:.3f}"


def run_command(before: Json, path: str) -> None:
    """Not as root unless that is asked for: the app decides what the directory's links lead to."""
    status = os.stat(path)
    uid, gid, home = status.st_uid, status.st_gid, path
    try:
        user = pwd.getpwnam(before["user"]) if "user" in before else pwd.getpwuid(uid)
        uid, gid, home = user.pw_uid, user.pw_gid, user.pw_dir
    except KeyError:
        if "user" in before:
            raise ValueError(f"the host has no user {before['user']}") from None

    def become_user() -> None:
        if uid != os.getuid():
            os.setgroups([])
            os.setgid(gid)
            os.setuid(uid)

    with tempfile.TemporaryFile(dir="/var/tmp") as output:
        process = subprocess.Popen(
            # Without pipefail, `dump | gzip` would hide a failure.
            ["bash", "-e", "-o", "pipefail", "-c", before["command"]],
            cwd=path,
            env={"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": home},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
            preexec_fn=become_user,
        )
        try:
            if process.wait(before["timeoutSec"]) == 0:
                return
            reason = f"failed with exit status {process.returncode}"
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            reason = f"did not finish within {before['timeoutSec']} s"
        output.seek(max(0, output.seek(0, os.SEEK_END) - 400))
        lines = output.read().decode(errors="replace").strip().splitlines()
    raise ValueError(": ".join([f"the command `before` {reason}", *(line.strip() for line in lines[-2:])]))


class Backup:
    def __init__(self, settings: Json, places: List[Json], starts_over: bool) -> None:
        """With `starts_over`, data that does not continue its series takes it over."""
        require_current(settings, hosts_location(settings))
        self.settings = settings
        self.name: str = settings["name"]
        self.places = places
        self.starts_over = starts_over
        self.repository = Repository(dict(settings, exclude=[*settings["exclude"], *NOT_DATA]), settings["host"])
        self.claims = Claims(settings)
        self.history = History(settings, self.claims)
        self.marks = {place["source"]: read_mark(settings, place) for place in places}
        self.errors: List[str] = []
        # Bytes by the name of the series.
        self.saved: Dict[str, int] = {}
        self.volumes: Dict[str, Json] = {}
        self.date_ms = round(1000 * time.time())
        # The order of the snapshots: never before one that it continues, whatever any clock has said.
        earlier = [mark["timeMs"] + 1 for mark in self.marks.values() if mark]
        self.time_ms = max([self.claims.next_generation("", *self.marks), *earlier])

    @contextlib.contextmanager
    def noting_errors(self) -> Iterator[None]:
        try:
            yield
        except FAILURES as error:
            self.errors.append(str(error))

    def is_first(self, source: str) -> bool:
        """Whether there is no series that the data of this source should continue."""
        if self.claims.latest(source) or any(one["hostname"] == source for one in self.repository.list_snapshots()):
            return False
        return self.history.find_predecessor() is None

    def take_over(self) -> Json:
        former = None
        # A former host's repository that cannot be read must not keep this host from saving.
        with contextlib.suppress(StoreError):
            former = self.history.find_predecessor()
        if former is None:
            return {"generation": self.time_ms, "timeMs": 0}
        self.time_ms = max(self.time_ms, self.claims.next_generation(former["owner"]), former["timeMs"] + 1)
        return {"generation": self.time_ms, "timeMs": 0, "formerHost": former["owner"]}

    def find_mark(self, place: Json) -> Optional[Json]:
        """None if its series exists, and the data does not continue it."""
        source = place["source"]
        mark = self.marks[source]
        try:
            if mark is not None and not self.history.is_given_up(source, mark):
                return mark
            if self.is_first(source):
                return {"generation": 0, "timeMs": 0}
        except StoreError:
            if not (self.starts_over and self.history.is_directory):
                raise
        return self.take_over() if self.starts_over else None

    def find_instance(self, place: Json) -> str:
        """The volumes of an instance keep its first label through all restores, so that they stay together."""
        marks = [self.marks[one["source"]] or {} for one in self.places if one["instance"] == place["instance"]]
        return str(next((mark["instance"] for mark in marks if "instance" in mark), place["instance"]))

    def explain_apart(self, path: str) -> str:
        target = f"{self.name}@{self.settings['host']}"
        return (
            f"{path} awaits a restore: its files do not derive from the existing snapshots, "
            "so they are saved separately; "
            f"run restore --data {self.name} --replace {target}, or accept these files by running backup "
            f"with PULUMI_MESOS_CONFIRM={self.settings['cluster']}:empty:{target}"
        )

    def save_place(self, place: Json) -> None:
        path, source = place["path"], place["source"]
        require_mounted(path)
        if is_unfinished(path):
            raise ValueError(f"a restore of {path} was interrupted; run it again")
        mark = self.find_mark(place)
        is_volume = "path" not in self.settings
        if is_volume and mark is None and self.marks[source] is not None:
            if has_files(path):
                self.volumes[source] = {"path": path, "generation": 0, "isGivenUp": True}
                print(f"{path}: not saved, because it was given up and restored elsewhere", flush=True)
            return
        if "before" in self.settings and os.path.isdir(path):
            run_command(self.settings["before"], path)
        contents = Contents(path, self.settings["exclude"])
        left_out = ", ".join(sorted(contents.left_out))
        if not contents.file_count:
            if left_out:
                raise ValueError(f"{path} has no files on its own file system; give {left_out} an entry in backup.data")
            if mark is None:
                raise ValueError(f"{path} is missing or empty, and awaits a restore; run restore --data {self.name}")
            return
        if left_out:
            print(f"warning: other file systems are left out: {left_out}", flush=True)
        if mark is None:
            self.errors.append(self.explain_apart(path))
        else:
            # Before the snapshot: after a crash between the two, the host would take its own series for another's.
            write_mark(self.settings, place, mark)
            if is_volume:
                self.volumes[source] = {"path": path, "generation": mark["generation"]}
        self.store_with_room(place, mark, contents)

    def store(self, place: Json, mark: Optional[Json], contents: Contents) -> None:
        path, source = place["path"], place["source"]
        if not self.saved:
            claim_store(self.settings, hosts_location(self.settings))
            self.repository.prepare()
        tags = [*describe_owners(path, self.settings["users"]), *contents.list_tags()]
        tags += [f"instance={self.find_instance(place)}", format_run(self.time_ms), f"date={self.date_ms / 1000:.3f}"]
        if mark is not None:
            self.claims.publish(source, mark)
            tags.append(f"generation={mark['generation']}")
        series = source + APART if mark is None else source
        print(f"{path}: snapshot {self.repository.save(path, series, tags, contents.left_out)}", flush=True)
        self.saved[series] = contents.bytes
        if mark is not None:
            write_mark(self.settings, place, dict(mark, timeMs=self.time_ms, restoredId=None))

    def make_room(self) -> bool:
        """Applies the retention, which may have been lowered. Returns whether a snapshot has expired."""
        if read_record(self.name)["checkError"]:
            return False
        own = [source for source, mark in self.marks.items() if mark and not self.history.is_given_up(source, mark)]
        times = {source: mark["timeMs"] for source, mark in self.marks.items() if mark}
        latest = [format_run(self.time_ms if source in self.saved else time_ms) for source, time_ms in times.items()]
        return self.repository.free_space([*own, *(source + APART for source in self.marks)], latest)

    def store_with_room(self, place: Json, mark: Optional[Json], contents: Contents) -> None:
        for is_last in (False, True):
            try:
                self.store(place, mark, contents)
                return
            except FAILURES as error:
                if not is_full(error):
                    raise
                has_expired = False
                with self.noting_errors():
                    has_expired = self.make_room()
                if is_last or not has_expired:
                    fix = f"enlarge the store, or lower `keep`, run up, and start mesos-data-backup-{self.name} here"
                    raise StoreError(f"{error}; {fix}") from error

    def check_and_prune(self) -> None:
        """New snapshots share blocks with old ones. If any is damaged, an expired snapshot may be the last good one."""
        record = read_record(self.name)
        shares = min(MAX_SHARES, max(1, math.ceil(sum(self.saved.values()) / SHARE_BYTES)))
        share = record["checkShare"] if record["checkError"] else f"{record['checkCount'] % shares + 1}/{shares}"
        try:
            fault = self.repository.check(share)
            update_record(self.name, checkError=fault, checkShare=share, checkCount=record["checkCount"] + (not fault))
            if not fault:
                self.repository.remove_expired(list(self.saved), [format_run(self.time_ms)])
        except StoreError as error:
            if not is_full(error):
                raise
            self.make_room()

    def note_save(self) -> None:
        """For the preview of a move from this host, when it is dead and no other can read the snapshots yet."""
        host = self.settings["host"]
        store = open_store(dict(self.settings, to=f"{set_location(self.settings)}/.saved"))
        earlier = [name for name in store.names() if name.rpartition("@")[0] == host]
        store.publish(f"{host}@{self.date_ms}", {MANIFEST: b"{}"})
        for name in earlier:
            store.remove(name)

    def must_have_files(self) -> bool:
        """Of several hosts, some may never have run the app. Data that no entry names may not exist yet."""
        return len(self.settings["hosts"]) == 1 and not self.settings.get("mayBeEmpty")

    def run(self) -> None:
        """One volume's failure does not keep the others from being saved."""
        started = int(time.time())
        for place in self.places:
            with self.noting_errors():
                self.save_place(place)
        if self.history.is_directory and self.settings["host"] in self.saved:
            with contextlib.suppress(*FAILURES):
                self.note_save()
        with self.noting_errors():
            if self.saved:
                self.check_and_prune()
            elif not self.errors:
                claim_store(self.settings, hosts_location(self.settings))
        update_record(self.name, volumes=self.volumes)
        if self.errors:
            raise ValueError("; ".join(dict.fromkeys(self.errors)))
        if self.saved:
            update_record(self.name, time=started, error="")
        elif "path" in self.settings and (self.must_have_files() or read_record(self.name)["time"]):
            raise ValueError(f"{self.settings['path']} is missing or empty, apart from excluded files")
        else:
            update_record(self.name, time=0, error="", checkError="")
