"""Hosts that run mesos_data.py for the entry `db`. Each is a folder, and so is their store."""

import contextlib
import io
import json
import os
import shutil
import sys
from pathlib import Path
from typing import Any, Dict, List, Optional

import mesos_data
import mesos_holds
import mesos_mounts
import mesos_records
import mesos_restic
import pytest
from fake_clock import Clock
from fake_restic import add_snapshot, create_repository
from folders import read_tree, write_tree

Json = Dict[str, Any]
PASSWORD = "a-password"


def raises_failure(reason: str) -> Any:
    """The program ends with a message that matches."""
    return pytest.raises(SystemExit, match=reason)


class Host:
    def __init__(self, site: "DataSite", name: str) -> None:
        self.site = site
        self.name = name
        self.home = site.root / name
        self.data = self.home / "data"
        self.spare = self.home / ".pulumi-mesos-restore/data"
        self.repository = site.entry / name
        # The label of each volume's instance, by the volume's id.
        self.volumes: Dict[str, str] = {}

    @property
    def settings(self) -> Json:
        file = self.home / "db.json"
        return dict(json.loads(file.read_text()), file=str(file))

    @property
    def record(self) -> Json:
        return dict(json.loads((self.home / "records/db.json").read_text()))

    def volume(self, source: str) -> Path:
        return self.home / "volumes/roles/services" / source

    def write(self, text: str, source: Optional[str] = None) -> None:
        write_tree(self.data if source is None else self.volume(source), {"rows": text})

    def read(self, source: Optional[str] = None) -> str:
        return read_tree(self.data if source is None else self.volume(source))["rows"]

    def lose_records(self) -> None:
        shutil.rmtree(self.home / "records")

    def describe_agent(self, *_: object) -> Json:
        resources = [
            {
                "disk": {"persistence": {"id": source}},
                "reservations": [{"labels": {"labels": [{"key": "marathon_task_id", "value": instance}]}}],
            }
            for source, instance in self.volumes.items()
        ]
        return {"reserved_resources_full": {"services": resources}}

    def enter(self) -> None:
        """Gives the modules this host's folders."""
        patch = self.site.monkeypatch.setattr
        patch(mesos_records, "RECORDS", str(self.home / "records"))
        patch(mesos_records, "METRICS", str(self.home / "metrics"))
        patch(mesos_holds, "HOLDS", str(self.home / "holds"))
        patch(mesos_holds, "UNIT_FOLDER", str(self.home / "units"))
        patch(mesos_mounts, "UNIT_FOLDER", str(self.home / "units"))
        patch(mesos_mounts, "FSTAB", str(self.home / "fstab"))
        patch(mesos_restic, "CACHE", str(self.home / "cache"))
        patch(mesos_data, "ask_master", self.describe_agent)

    def run(self, verb: str, request: object = None) -> str:
        """Takes a minute. Returns the output, or raises SystemExit with the reason."""
        self.enter()
        self.site.monkeypatch.setattr(sys, "argv", ["mesos_data.py", verb, str(self.home / "db.json")])
        self.site.monkeypatch.setattr(sys, "stdin", io.StringIO(json.dumps(request)))
        output = io.StringIO()
        try:
            with contextlib.redirect_stdout(output):
                mesos_data.main()
        finally:
            self.site.clock.sleep(60)
        return output.getvalue()

    def save(self, text: str, source: Optional[str] = None) -> Json:
        """Returns the newest snapshot."""
        self.write(text, source)
        self.run("save")
        return self.list_snapshots()[-1]

    def list_snapshots(self, verb: str = "snapshots") -> List[Json]:
        """The oldest first."""
        return sorted(json.loads(self.run(verb)), key=lambda one: (one["timeMs"], one["source"]))

    def inspect(self) -> Json:
        return dict(json.loads(self.run("inspect"))[0])

    def request(self, snapshot: Json, existing: str = "replace", source: Optional[str] = None) -> Json:
        path = self.data if source is None else self.volume(source)
        return {"snapshot": snapshot, "path": str(path), "existing": existing, "source": source or self.name}

    def restore(self, snapshot: Json, existing: str = "replace", source: Optional[str] = None) -> Any:
        """Returns where the former data is."""
        return json.loads(self.run("restore", self.request(snapshot, existing, source)))

    def take(self, snapshot: Json, source: Optional[str] = None) -> None:
        """Restores and claims it, as `pulumi-mesos restore` does."""
        if source is not None:
            self.volumes[source] = f"instance-on-{self.name}"
        self.restore(snapshot, source=source)
        self.run("claim", {"sources": [source or self.name]})


class DataSite:
    def __init__(self, root: Path, clock: Clock, monkeypatch: pytest.MonkeyPatch) -> None:
        self.root = root
        self.clock = clock
        self.monkeypatch = monkeypatch
        self.entry = root / "store/restic/small/db"
        self.recipient = "age1recipient"
        self.hosts: Dict[str, Host] = {}
        mesos_restic.read_version.cache_clear()

    def deploy(self, *names: str, has_volumes: bool = False, **changes: object) -> List[Host]:
        """As site/services/backup/dataPlan.ts has it. Other hosts keep their settings, like hosts that were down."""
        self.clock.sleep(60)
        hosts = [self.hosts.setdefault(name, Host(self, name)) for name in names]
        for host in hosts:
            volumes = {"agent": {"workDir": str(host.home)}, "volumePrefix": "db#"}
            settings = {
                **{"cluster": "small", "name": "db", "host": host.name, "hosts": names, "to": str(self.root / "store")},
                **{"recipients": [self.recipient], "passwordFile": str(host.home / "password"), "users": []},
                **{"exclude": [], "keep": 20, "keepMonthly": 0},
                **(volumes if has_volumes else {"path": str(host.data)}),
                **changes,
            }
            write_tree(host.home, {"db.json": json.dumps(settings), "password": PASSWORD, "metrics/": ""})
            os.utime(host.home / "db.json", (self.clock.now, self.clock.now))
            host.enter()
        return hosts

    def deploy_one(self, name: str = "bm4", **changes: Any) -> Host:
        return self.deploy(name, **changes)[0]

    def add_claim(self, source: str, generation: int) -> None:
        write_tree(self.entry / ".series", {f"{source}@{generation}/manifest.json": "{}"})

    def add_deployment(self, time_sec: int, *hosts: str) -> None:
        manifest = json.dumps({"hosts": hosts})
        write_tree(self.entry / ".hosts", {f"{host}@{time_sec}/manifest.json": manifest for host in hosts})

    def add_snapshot(self, source: str, time_sec: float, generation: Optional[int] = 0) -> None:
        """Without files. Version 1.2 recorded no generation."""
        repository = self.entry / source.partition("~")[0]
        create_repository(repository, PASSWORD)
        tags = ["root=0:0:755", f"run={time_sec:.3f}", *([] if generation is None else [f"generation={generation}"])]
        add_snapshot(repository, source, tags, {})
