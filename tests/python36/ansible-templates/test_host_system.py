"""What of a host's system can keep a service from working."""

import os
from typing import List, Optional

import host_system
import pytest
from fake_commands import Answer, Commands
from fake_host import Host
from host_system import find_unmounted, read_cgroups, read_firewalld, read_haproxy_policy, read_ufw, resolve_own_name

EVERYTHING = ["1-65535/tcp", "1-65535/udp"]


@pytest.fixture(autouse=True)
def all_programs(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("shutil.which", lambda name: name)


def test_cgroups_and_mounts(host: Host, commands: Commands) -> None:
    host.write({"/proc/cgroups": "#name\thierarchy\tnum\tenabled\ncpu\t0\t9\t1\nmemory\t0\t9\t0\n"})
    host.write({"/sys/fs/cgroup/cgroup.controllers": "cpu io\n", "/proc/mounts": "proc /proc proc rw 0 0\n"})
    commands.answer("systemctl --version", Answer("systemd 252 (252.1)"))
    assert read_cgroups() == {"v1": ["cpu"], "v2": ["cpu", "io"], "systemdVersion": 252}
    assert find_unmounted(["/proc/", os.getcwd()]) == [os.getcwd()]


def test_selinux_matters_only_while_it_enforces(host: Host) -> None:
    host.write({"/sys/fs/selinux/enforce": "1", "/sys/fs/selinux/booleans/haproxy_connect_any": "0 0"})
    assert read_haproxy_policy(".") == {"mayUsePorts": False, "mayReadFiles": False, "mayUseSockets": False}
    host.write({"/var/lib/selinux/targeted/active/modules/400/pulumi_mesos_haproxy/cil": "rules"})
    assert read_haproxy_policy(".", str(host.root)) == {
        "mayUsePorts": False,
        "mayReadFiles": False,
        "mayUseSockets": True,
    }
    host.write({"/sys/fs/selinux/enforce": "0"})
    assert read_haproxy_policy(".") is None


@pytest.mark.parametrize("in_dns, address", [("10.254.0.9", "10.254.0.9"), ("127.0.0.1", None)])
def test_a_loopback_address_is_not_the_address_of_the_own_name(
    commands: Commands, monkeypatch: pytest.MonkeyPatch, in_dns: str, address: Optional[str]
) -> None:
    monkeypatch.setattr(host_system, "is_local", lambda _: True)
    commands.answer("getent", Answer("127.0.1.1 STREAM name"))
    commands.answer("getent hosts:dns", Answer(f"{in_dns} STREAM"))
    assert resolve_own_name("w1") == {"first": "127.0.1.1", "address": address, "isLocal": address is not None}


def zone(title: str, *rules: str, **fields: str) -> str:
    values = {"target": "default", "interfaces": "", "sources": "", "services": "", "ports": "", **fields}
    lines = [f"  {name}: {value}" for name, value in {**values, "source-ports": "9/tcp"}.items()]
    return "\n".join([title, *lines, "  rich rules: ", *(f'\trule family="ipv4" {rule}' for rule in rules), "", ""])


@pytest.mark.parametrize(
    "zones, ports",
    [
        (
            zone("public", services="ssh", ports="1/udp 5-9/tcp") + zone("trusted", target="ACCEPT"),
            ["1/udp", "5-9/tcp", "22/tcp"],
        ),
        (zone("docker (active)", target="ACCEPT", interfaces="docker0") + zone("public (default)"), []),
        (zone("trusted (active)", target="ACCEPT", sources="10.0.0.0/8"), EVERYTHING),
        (
            zone("work", 'port port="50" protocol="tcp" accept', 'port port="1" protocol="tcp" drop', interfaces="e0"),
            ["50/tcp"],
        ),
        (zone("public (active)", 'source address="10.0.0.0/8" accept'), EVERYTHING),
    ],
    ids=range(5),
)
def test_the_ports_that_firewalld_opens(commands: Commands, zones: str, ports: List[str]) -> None:
    commands.answer("--list-all-zones", Answer(zones))
    commands.answer("--get-default-zone", Answer("public\n"))
    commands.answer("--info-service ssh", Answer("ssh\n  ports: 22/tcp\n  source-ports: 1/tcp\n"))
    assert read_firewalld() == ports


@pytest.mark.parametrize(
    "status, ports",
    [
        ("inactive", None),
        ("active\nDefault: allow (incoming)", ["0-65535/tcp", "0-65535/udp"]),
        ("active\n6/tcp  DENY IN  Anywhere\n5:7/tcp  ALLOW IN  Anywhere", ["5-5/tcp", "7-7/tcp"]),
        ("active\n6  DENY IN  10.0.0.1\n6  LIMIT IN  Anywhere\n7 (v6)  ALLOW IN  Anywhere", ["6-6/tcp", "6-6/udp"]),
    ],
)
def test_the_first_rule_of_ufw_that_matches_decides(commands: Commands, status: str, ports: List[str]) -> None:
    commands.answer("ufw status", Answer(f"Status: {status}\n"))
    assert read_ufw() == ports


def test_machines_differ_in_boot_namespace_or_cards(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    def identify(boot: str, namespace: str, card: str) -> str:
        host.write({"/proc/sys/kernel/random/boot_id": boot, "/sys/class/net/eth0/address": card})
        monkeypatch.setattr("os.readlink", lambda _: namespace)
        return str(host_system.identify_machine(None)["id"])

    monkeypatch.setattr("glob.glob", lambda _: ["/sys/class/net/eth0/device"])
    host.write({"/etc/machine-id": "that of the image"})
    ids = [identify("a", "net:[1]", "02:01"), identify("a", "net:[1]", "02:01")]
    others = [identify("b", "net:[1]", "02:01"), identify("a", "net:[2]", "02:01"), identify("a", "net:[1]", "02:02")]
    assert ids[0] == ids[1]
    assert len({*ids, *others}) == 4


def test_the_addresses_of_the_interfaces(host: Host) -> None:
    routes = [("127.0.0.1", "/32 host LOCAL"), ("10.0.0.0", "/24 link UNICAST"), ("10.0.0.2", "/32 host LOCAL")]
    host.write({"/proc/net/fib_trie": "".join("  |-- %s\n     %s\n" % route for route in routes) * 2})
    assert host_system.read_addresses("203.0.113.9") == {"all": ["10.0.0.2"], "lacksOwn": True}
    assert not host_system.read_addresses("127.0.0.1")["lacksOwn"]
