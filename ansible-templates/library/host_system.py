"""Reads what of a host's system can keep a service from working: cgroups, mounts, addresses, SELinux and firewalls.

It changes nothing. Request and answer of `inspect_system` are `SystemRequest` and `SystemState` of
provider/host/system.ts.
"""

import glob
import os
import re
import shutil
import socket
from typing import Any, Dict, List, Optional

from host_base import STATE, read_bytes, run


def read_words(path: str) -> List[List[str]]:
    """The words of each line; none if the file is missing."""
    return [line.split() for line in (read_bytes(path) or b"").decode(errors="replace").splitlines()]


def read_cgroups(root: str = "") -> Dict[str, Any]:
    """/proc/cgroups lists the controllers that can be used with v1, whichever version is mounted."""
    systemd = re.match(r"systemd (\d+)", run("systemctl", "--version")[1]) if shutil.which("systemctl") else None
    return {
        "v1": [words[0] for words in read_words(root + "/proc/cgroups") if words[-1:] == ["1"]],
        "v2": [name for words in read_words(root + "/sys/fs/cgroup/cgroup.controllers") for name in words],
        "systemdVersion": int(systemd.group(1)) if systemd else 0,
    }


def find_unmounted(paths: List[str]) -> List[str]:
    """As Mesos decides it: a bind mount counts too."""
    mounted = {words[1] for words in read_words("/proc/mounts")}
    return [path for path in paths if os.path.realpath(path) not in mounted]


def find_absent(targets: List[str]) -> List[str]:
    """Of commands and absolute paths."""
    return [one for one in targets if not (os.path.exists(one) if one.startswith("/") else shutil.which(one))]


def look_up(*arguments: str) -> List[str]:
    return [line.split()[0] for line in run("getent", *arguments)[1].splitlines()]


def is_local(address: str) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind((address, 0))
        except OSError:
            return False
    return True


def list_addresses() -> List[str]:
    """The IPv4 addresses of the host's interfaces, without those of loopback. Not every host has the command `ip`."""
    text = (read_bytes("/proc/net/fib_trie") or b"").decode()
    return sorted({one for one in re.findall(r"([\d.]+)\s+/32 host LOCAL", text) if not one.startswith("127.")})


def read_addresses(own: Optional[str]) -> Dict[str, Any]:
    return {"all": list_addresses(), "lacksOwn": own is not None and not is_local(own)}


def identify_machine(own_address: Optional[str]) -> Dict[str, Any]:
    """`id` is the same at each address of a running machine. It lasts until the next boot.

    Clones of an image can share /etc/machine-id and the SSH keys, so these tell nothing. Containers share their
    kernel's boot id, and differ in their network namespace. Clones of a running machine share both, and differ in
    their network cards.
    """
    cards = sorted(glob.glob("/sys/class/net/*/device"))
    paths = ["/proc/sys/kernel/random/boot_id"] + [os.path.dirname(card) + "/address" for card in cards]
    boot, *hardware = [(read_bytes(path) or b"").decode().strip() for path in paths]
    return {
        "id": " ".join([boot, os.readlink("/proc/self/ns/net"), *hardware]) if boot else None,
        "isSetUp": os.path.exists(STATE),
        "addresses": read_addresses(own_address),
    }


def resolve_own_name(name: str) -> Dict[str, Any]:
    """Chooses `address` as templates/address-launch.j2 does."""
    found = look_up("ahostsv4", name)
    usable = [one for one in found if not one.startswith("127.")]
    usable = usable or [one for one in look_up("-s", "hosts:dns", "ahostsv4", name) if not one.startswith("127.")]
    return {
        "first": found[0] if found else None,
        "address": usable[0] if usable else None,
        "isLocal": bool(usable) and is_local(usable[0]),
    }


def read_label(path: str) -> str:
    try:
        return os.getxattr(path, "security.selinux").decode()
    except OSError:
        return ""


def read_haproxy_policy(directory: str, root: str = "") -> Optional[Dict[str, bool]]:
    """What SELinux allows HAProxy; None if it enforces nothing for it."""
    if read_words(root + "/sys/fs/selinux/enforce") != [["1"]]:
        return None
    boolean = read_words(root + "/sys/fs/selinux/booleans/haproxy_connect_any")
    modules = root + "/var/lib/selinux/targeted/active/modules/400"
    if not boolean or os.path.isdir(modules + "/permissive_haproxy_t"):
        return None
    return {
        "mayUsePorts": boolean[0][0] == "1",
        "mayReadFiles": ":haproxy_" in read_label(directory),
        "mayUseSockets": os.path.isdir(modules + "/pulumi_mesos_haproxy"),
    }


def list_zone_ports(zone: str) -> List[str]:
    """The ports that a zone opens, to anybody. `zone` is its part of `firewall-cmd --list-all-zones`."""
    fields: Dict[str, str] = dict(re.findall(r"^ +([a-z -]+): *(.*)$", zone, re.M))
    # Docker and libvirt have zones of their own for their bridges.
    interfaces = [one for one in fields.get("interfaces", "").split() if not re.match("lo$|docker|br-|virbr", one)]
    if not (interfaces or fields.get("sources") or "default" in zone.partition("\n")[0]):
        return []
    rules = [line for line in zone.splitlines() if re.match(r"\s+rule .*\baccept\b", line)]
    if fields.get("target") == "ACCEPT" or any(not re.search(r" (port|service|protocol|icmp)", one) for one in rules):
        return ["1-65535/tcp", "1-65535/udp"]
    ports = fields.get("ports", "").split()
    ports += ["/".join(pair) for pair in re.findall(r' port port="([\d-]+)" protocol="(\w+)"', "\n".join(rules))]
    for service in fields.get("services", "").split() + re.findall(r'service name="([^"]+)"', "\n".join(rules)):
        described = run("firewall-cmd", "--info-service", service)[1]
        ports += " ".join(re.findall(r"^ +ports: *(.*)$", described, re.M)).split()
    return ports


def read_firewalld() -> Optional[List[str]]:
    """The ports that some zone in use opens; None if firewalld does not run."""
    if shutil.which("firewall-cmd") is None:
        return None
    status, text, _ = run("firewall-cmd", "--list-all-zones")
    if status != 0:
        return None
    # Before version 2, the list does not mark the default zone.
    default = run("firewall-cmd", "--get-default-zone")[1].strip()
    zones = [re.sub("^%s\\b(?!-)" % re.escape(default), "default", one) for one in re.split(r"\n(?=\S)", text)]
    return [port for zone in zones for port in list_zone_ports(zone)]


def read_ufw() -> Optional[List[str]]:
    """The ports that ufw opens, to anybody; None if it is not active."""
    text = run("env", "LC_ALL=C", "LANGUAGE=C", "ufw", "status", "verbose")[1] if shutil.which("ufw") else ""
    if "Status: active" not in text:
        return None
    # One byte for each port.
    is_open = {name: bytearray(["allow (incoming)" in text]) * 65536 for name in ("tcp", "udp")}
    # The first rule that matches decides.
    for target, action, source in reversed(re.findall(r"^(.*?) +(ALLOW|LIMIT|DENY|REJECT) IN +(\S+)", text, re.M)):
        allows = action in ("ALLOW", "LIMIT")
        if re.search(r"\(v6\)| on (lo$|docker|br-|virbr)", target):
            continue
        if not allows and (" on " in target or not source.startswith("Anywhere")):
            continue
        target = re.split(r" \(| on ", target)[0]
        ports = re.search(r"(?:^| )([\d,:]+)(?:/[a-z]+)?$", target)
        protocols = re.findall(r"/([a-z]\w+)$", target) or list(is_open)
        for part in ports.group(1).split(",") if ports and "::" not in ports.group(1) else ["1:65535"]:
            low, high = int(part.split(":")[0]), int(part.split(":")[-1])
            for name in set(protocols) & set(is_open):
                is_open[name][low : high + 1] = bytes([allows]) * (high + 1 - low)
    return [f"{one.start()}-{one.end() - 1}/{name}" for name in is_open for one in re.finditer(b"\1+", is_open[name])]


def inspect_system(request: Dict[str, Any]) -> Dict[str, Any]:
    name, directory = request.get("ownName"), request.get("haproxyDirectory")
    return {
        "cgroups": read_cgroups() if request.get("cgroups") else None,
        "hasAgent": os.path.exists("/etc/systemd/system/mesos-agent.service"),
        "unmounted": find_unmounted(request.get("mounts", [])),
        "absent": find_absent(request.get("prerequisites", [])),
        "lacksCurl": bool(request.get("curl")) and shutil.which("curl") is None,
        "ownName": resolve_own_name(name) if name else None,
        "addresses": read_addresses(request.get("ownAddress")),
        "haproxyPolicy": read_haproxy_policy(directory) if directory else None,
        "openPorts": read_firewalld() if request.get("firewall") else None,
        "ufwPorts": read_ufw() if request.get("firewall") else None,
    }
