"""What a host remembers of an entry of `backup.data`, also for `status` and the node exporter. Python 3.6."""

import contextlib
import fcntl
import json
import os
from typing import Iterator

from mesos_backup import METRICS
from mesos_mounts import write_file
from mesos_restic import Json

RECORDS = "/var/lib/pulumi-mesos/data-backup"


@contextlib.contextmanager
def locked(name: str) -> Iterator[None]:
    os.makedirs(RECORDS, 0o700, exist_ok=True)
    with open(f"{RECORDS}/{name}.lock", "w", encoding="utf8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def is_beside_records(path: str) -> bool:
    """Whether both are on one file system, and so are lost together."""
    return os.path.isdir(RECORDS) and os.stat(path).st_dev == os.stat(RECORDS).st_dev


def read_record(name: str) -> Json:
    record: Json = {"name": name, "time": 0, "error": "", "checkError": "", "checkCount": 0, "volumes": {}}
    with contextlib.suppress(FileNotFoundError, ValueError), open(f"{RECORDS}/{name}.json", encoding="utf8") as text:
        record.update(json.load(text))
    # Version 1.2 kept no marks. If it has saved or restored the entry here, the host's data continues its series.
    if "marks" not in record:
        record.update(marks={}, inheritedTime=record["time"])
    return record


def update_record(name: str, **changes: object) -> None:
    record = dict(read_record(name), **changes)
    write_file(f"{RECORDS}/{name}.json", json.dumps(record) + "\n")
    samples = {
        "mesos_data_backup_last_success_timestamp_seconds": record["time"],
        "mesos_data_backup_check_failed": int(bool(record["checkError"])),
    }
    text = "".join(f'# TYPE {metric} gauge\n{metric}{{data="{name}"}} {value}\n' for metric, value in samples.items())
    if os.path.isdir(METRICS):
        # A host without the data raises no alert.
        write_file(f"{METRICS}/mesos_data_backup_{name}.prom", text if record["time"] or record["error"] else "")
