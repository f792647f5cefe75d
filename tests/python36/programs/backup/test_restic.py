"""Backups with the real restic and age. Most of these scenarios also hold the stand-ins of the other tests to them."""

import os
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest
from data_site import DataSite, Host, raises_failure
from fake_clock import DAY_SEC
from fake_commands import Commands, run_really
from folders import Mount, read_stamps, read_tree, write_tree
from mesos_restic import Repository, read_version

TESTS = Path(__file__).parents[3]
# The folder with Debian 11's restic, in the tier `backup-versions`.
OLD_RESTIC = os.environ.get("PULUMI_MESOS_OLD_RESTIC")
MIB = 1 << 20


def shell(script: str) -> str:
    return str(run_really(["sh", "-ec", script], stdout=subprocess.PIPE, check=True).stdout.decode().strip())


@pytest.fixture
def real(site: DataSite, commands: Commands) -> None:
    if not (shutil.which("restic") and shutil.which("age")):
        pytest.skip("needs restic and age")
    commands.real += ["restic", "age", "touch"]
    site.recipient = shell("age-keygen -o key 2>/dev/null; age-keygen -y key")


@pytest.fixture(params=["fake", pytest.param("real", marks=pytest.mark.real)])
def either(request: Any) -> None:
    if request.param == "real":
        request.getfixturevalue("real")


def deploy(site: DataSite, commands: Commands, **changes: Any) -> Host:
    host = site.deploy_one(**changes)
    if "restic" in commands.real and not host.repository.exists():
        shutil.copytree(str(TESTS / "support/quickRepository"), str(host.repository))
        write_tree(host.repository, {f"{name}/": "" for name in ("data", "index", "locks", "snapshots")})
    return host


def damage_large_pack(host: Host) -> None:
    (pack,) = [path for path in (host.repository / "data").rglob("*") if path.stat().st_size > 90_000]
    pack.chmod(0o600)
    with pack.open("r+b") as file:
        file.seek(1000)
        file.write(b"XXXX")


def describe_files(path: Path) -> str:
    return shell(f"cd {path}; find . -mindepth 1 -printf '%p %y %m %U:%G %T@ %l\\n' -type f -exec cksum {{}} + | sort")


def test_files_come_back_as_they_were_without_the_excluded_ones(
    site: DataSite, commands: Commands, either: None
) -> None:
    host = deploy(site, commands, exclude=["**/*.tmp", "cache/"])
    write_tree(host.data, {"rows": "one", "sub/cache/kept": "two"})
    (host.data / "rows").chmod(0o600)
    (host.data / "link").symlink_to("rows")
    write_tree(host.data, {"a.tmp": "1", "cache/c": "2"})
    host.run("save")
    shell(f"cd {host.data}; rm -r a.tmp cache")
    files, store = describe_files(host.data), read_stamps(site.entry)
    (snapshot,) = host.list_snapshots()
    assert (snapshot["tags"]["files"], snapshot["tags"]["bytes"]) == ("3", "10")
    with raises_failure("restic restore"):
        host.restore(dict(snapshot, id="0" * 64))
    host.restore(snapshot)
    assert [line for line in describe_files(host.data).splitlines() if "link" not in line] == [
        line for line in files.splitlines() if "link" not in line
    ]
    assert (read_tree(host.data)["link"], read_stamps(site.entry)) == ("-> rows", store)
    write_tree(host.home, {"password": "another"})
    with raises_failure("the repository has a different password"):
        host.run("save")


def test_the_retention_keeps_the_last_the_daily_and_the_monthly_snapshots_of_each_source(
    site: DataSite, commands: Commands, either: None
) -> None:
    host = deploy(site, commands, keep=2, keepMonthly=2)
    host.write("one")
    repository = Repository(host.settings, "bm4")
    repository.prepare()
    if "restic" in commands.real:
        attempt = repository.attempt

        def attempt_at_our_time(action: str, *arguments: str, **options: Any) -> Any:
            at = [time.strftime("--time=%F %T", time.localtime(site.clock.now))] if action == "backup" else []
            return attempt(action, *at, *arguments, **options)

        site.monkeypatch.setattr(repository, "attempt", attempt_at_our_time)
    start = site.clock.now
    for source, days in [("other", -40), ("a", -40), ("a", -39), ("a", -2), ("a", -1), ("a", 0), ("a", 0.001)]:
        site.clock.now = start + days * DAY_SEC
        repository.save(str(host.data), source, [f"{source}{days}"])
    repository.remove_expired(["a"])
    kept = {one["tags"][0] for one in repository.list_snapshots()}
    assert kept == {"other-40", "a-39", "a-1", "a0", "a0.001"}


def test_a_damaged_block_stops_the_pruning_and_costs_a_restore_only_its_file(
    site: DataSite, commands: Commands, either: None
) -> None:
    host = deploy(site, commands, keep=1)
    write_tree(host.data, {"sub/a: b": os.urandom(100_000)})
    host.run("save")
    damage_large_pack(host)
    host.write("intact")
    with raises_failure("failed its check"):
        host.run("save")
    _, newest = host.list_snapshots()
    assert '\n"sub/a: b (listed' in host.run("restore", dict(host.request(newest), acceptsDamage=True))
    assert read_tree(host.data) == {"rows": "intact"}


def test_a_full_store_keeps_its_snapshots_and_a_lower_retention_frees_it_without_one_free_byte(
    site: DataSite, commands: Commands, either: None, mount: Mount
) -> None:
    mount(site.root / "store", 6)
    host = deploy(site, commands)
    for _ in range(2):
        write_tree(host.data, {"large": os.urandom(2 * MIB)})
        host.run("save")
    write_tree(host.data, {"large": os.urandom(MIB)})
    shell("cat /dev/zero >store/filler 2>/dev/null || true")
    before = host.list_snapshots()
    with raises_failure("no space left.*lower `keep`"):
        host.run("save")
    assert host.list_snapshots() == before
    shell("cat /dev/zero >>store/filler 2>/dev/null || true")
    site.deploy_one(keep=1)
    host.run("save")
    assert [one["tags"]["bytes"] for one in host.list_snapshots()] == [str(MIB)]


@pytest.mark.real
def test_sparse_and_linked_files_fit_on_a_disk_like_their_own_and_the_password_is_beside_them(
    site: DataSite, commands: Commands, real: None, mount: Mount
) -> None:
    host = deploy(site, commands, exclude=["s*/[^a]"])
    mount(host.data, 3)
    write_tree(host.data, {"d/": "", "b": os.urandom(2 * MIB), "sub/a": "1", "sub/b": "2"})
    shell(f"cd {host.data}; truncate -s 6M 'd/a,[1]'; echo end >>'d/a,[1]'; chown 12:34 d/*; chmod 640 d/*; ln b c")
    host.run("save")
    shell(f"cd {host.data}; touch -r sub ../time; rm sub/b; touch -r ../time sub")
    before = describe_files(host.data)
    (snapshot,) = host.list_snapshots()
    assert snapshot["tags"]["files"] == "4"
    for verb, reason in [("probe", r"needs 2\.0 MiB, but \S+ has 1\.0 MiB free"), ("restore", "does not fit")]:
        with raises_failure(reason):
            host.run(verb, host.request(snapshot))
    mount(host.data, 3)
    host.run("probe", host.request(snapshot))
    host.restore(snapshot)
    shutil.rmtree(host.data / ".pulumi-mesos-restore", ignore_errors=True)
    assert (describe_files(host.data), (host.data / "b").stat().st_nlink) == (before, 2)
    assert shell(f"age -d -i key {host.repository}/password-*/password.age") == "a-password"


@pytest.mark.real
@pytest.mark.parametrize("commit", ["c5ccdbd", "6d63fc8", "c46d03b"])
def test_a_released_store_opens_whole_and_its_host_continues_the_series(
    site: DataSite, real: None, commit: str
) -> None:
    released = TESTS / "released" / commit / "lab"
    shell(f"tar xzf {released}/timer-store.tgz")
    site.clock.now = 2e9
    host = site.deploy("bm4", cluster="lab", name="notes", keep=1)[0]
    shell(f"age -d -i {released}/age.key store/restic/lab/notes/bm4/password-*/password.age >{host.home}/password")
    (old,) = host.list_snapshots("measure")
    assert (old["isApart"], old["tags"]["bytes"]) == (False, "3893")
    host.restore(old)
    assert read_tree(host.data)["numbers"].strip() == shell("seq 1000")
    # As version 1.2 has recorded it.
    write_tree(host.home, {"records/notes.json": '{"name": "notes", "time": 1798806900, "error": ""}'})
    new_id = host.run("save").split()[-1]
    assert [name[:8] for name in os.listdir(site.root / "store/restic/lab/notes/bm4/snapshots")] == [new_id]


if OLD_RESTIC is not None:

    @pytest.mark.real
    class TestWithTheResticOfDebian11:
        def use_it(self) -> None:
            os.environ["PATH"] = f"{OLD_RESTIC}:{os.environ['PATH']}"
            read_version.cache_clear()

        def test_it_continues_what_a_newer_one_has_saved_and_hides_neither_a_full_disk_nor_damage(
            self, site: DataSite, real: None, mount: Mount
        ) -> None:
            host = site.deploy_one()
            write_tree(host.data, {"large": os.urandom(400_000)})
            snapshot, before = host.save("one"), read_tree(host.data)
            mount(host.data, 1)
            write_tree(host.data, {"filler": bytes(800_000)})
            self.use_it()
            with raises_failure("does not fit|restic restore"):
                host.restore(snapshot)
            assert list(read_tree(host.data)) == ["filler"]
            (host.data / "filler").unlink()
            host.restore(snapshot)
            host.run("save")
            damage_large_pack(host)
            with pytest.raises(SystemExit):
                host.restore(snapshot)
            assert read_tree(host.data)["large"] == before["large"]

        def test_it_refuses_a_repository_of_the_second_format_beforehand(self, site: DataSite, real: None) -> None:
            host = site.deploy_one()
            shell(f"restic init --no-cache -r {host.repository} -p {host.home}/password")
            snapshot = host.save("one")
            self.use_it()
            with raises_failure("the repository was created by a newer restic"):
                host.run("probe", host.request(snapshot))


@pytest.mark.real
@pytest.mark.usefixtures("real")
def test_files_on_an_overlay_are_saved_but_no_file_system_below_it(
    site: DataSite, commands: Commands, mount: Mount
) -> None:
    host = deploy(site, commands)
    lower, upper = host.home / "lower", host.home / "upper"
    for layer in (lower, upper):
        mount(layer, 1)
    write_tree(lower, {"old": "below"})
    write_tree(upper, {"files/": "", "work/": ""})
    host.data.mkdir(parents=True, exist_ok=True)
    options = f"xino=off,lowerdir={lower},upperdir={upper}/files,workdir={upper}/work"
    shell(f"mount -t overlay -o {options} test {host.data}")
    try:
        shell(f"cd {host.data}; mkdir 'disk[1]'; mount -t tmpfs test 'disk[1]'")
        write_tree(host.data, {"disk[1]/.hidden": "other", "disk[1]/sub/rows": "other", "disk1/rows": "own"})
        assert (host.data / "old").stat().st_dev != host.data.stat().st_dev
        snapshot = host.save("one")
    finally:
        shell(f"umount --lazy {host.data}")
    host.restore(snapshot)
    assert read_tree(host.data) == {"old": "below", "rows": "one", "disk1/rows": "own"}
