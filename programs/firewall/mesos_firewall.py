"""Loads a site's rules into nftables, in one transaction with what only the host can add to them:

- the addresses of DNS names, and the ids of users, which the rules name in comments: `# look up NAME`. nft would
  refuse all rules because of one name that is unknown or has two addresses;
- for a day, the hosts that have left a set with timeouts, and the ports that the rules no longer name. Pulumi changes
  the rules first, and drains and removes a service last;
- rules that keep Metronome's former ports closed. Metronome has no login, and keeps running if its removal fails.

Usage: mesos_firewall.py RULES RECORD
"""

import ipaddress
import json
import os
import pwd
import re
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Dict, List, Optional, Set

FORMER_SEC = 24 * 3600
MAX_LOOKUPS = 32
PACKET_TYPES = ("host", "broadcast", "multicast", "other")
PORT_RULE = r"^ +((?:\w+ dport|meta l4proto \w+ ct original) .+) (?:jump|goto) (\w+)$"

# By address or rule: when it ends, in seconds since 1970; None for a present one.
Members = Dict[str, Optional[int]]


def resolve(name: str) -> List[str]:
    try:
        return sorted({str(found[4][0]).split("%")[0] for found in socket.getaddrinfo(name, None)})
    except OSError as error:
        print(f"{name} cannot be resolved: {error}", file=sys.stderr)
        return []


def resolve_all(names: Set[str], known: Dict[str, List[str]]) -> Dict[str, List[str]]:
    """A name keeps its last addresses while DNS fails."""
    with ThreadPoolExecutor(MAX_LOOKUPS) as pool:
        return {name: found or known.get(name, []) for name, found in zip(names, pool.map(resolve, names))}


def find_user(name: str) -> Optional[int]:
    try:
        return pwd.getpwnam(name).pw_uid
    except KeyError:
        return None


def list_names(body: str) -> List[str]:
    return re.findall(r"# look up (\S+)", body)


def list_declared(body: str) -> Set[str]:
    networks = re.findall(r"^ +([\d./]+),$", body, re.M)
    return {str(address) for network in networks for address in ipaddress.ip_network(network)}


def update_members(present: Set[str], before: Members, now: int) -> Members:
    ends = {address: now + FORMER_SEC if end is None else end for address, end in before.items()}
    members: Members = {address: end for address, end in ends.items() if end > now}
    members.update(dict.fromkeys(present))
    return members


def list_additions(rules: str, record: Dict[str, Any], now: int) -> Dict[str, List[str]]:
    """The further elements of each set. Brings the record up to date."""
    sets = dict(re.findall(r"^    set (\w+) \{$(.*?)^    \}$", rules, re.M | re.S))
    users = {find_user(name) for name in list_names(sets.pop("users", ""))} - {None}
    additions = {"users": [str(uid) for uid in users]}
    record["names"] = resolve_all(
        {name for body in sets.values() for name in list_names(body)}, record.get("names", {})
    )
    before, record["sets"] = record.get("sets", {}), {}
    for name, body in sets.items():
        found = {address for host in list_names(body) for address in record["names"][host]}
        elements = {address: address for address in found}
        if "flags timeout" in sets.get(f"{name}_found", ""):
            members = record["sets"][name] = update_members(list_declared(body) | found, before.get(name, {}), now)
            elements.update({address: f"{address} timeout {end - now}s" for address, end in members.items() if end})
        for address, element in elements.items():
            target = f"{name}_found6" if ":" in address else f"{name}_found"
            if target in sets:
                additions.setdefault(target, []).append(element)
    return additions


def list_port_rules(rules: str) -> Set[str]:
    """The rules for each port, as they must be when its audience's chain is gone: for its networks and all hosts."""
    chains = dict(re.findall(r"^    chain (from_\w+) \{$(.*?)^    \}$", rules, re.M | re.S))
    found = set()
    for ports, chain in re.findall(PORT_RULE, rules, re.M):
        if chain == "refuse":
            found |= {f"{ports} jump from_hosts", f"{ports} goto refuse"}
        else:
            admissions = re.findall(r"^ +((?:ip saddr \{.*\} )?accept)$", chains[chain], re.M)
            found |= {f"{ports} {admission}" for admission in admissions}
    return found


def keep_former_ports(table: str, rules: str, record: Dict[str, Any], now: int) -> List[str]:
    """Commands that append rules, which therefore apply to no port that is still declared. Updates the record."""
    is_filtered = "chain from_hosts {" in rules
    record["ports"] = update_members(list_port_rules(rules), record.get("ports", {}), now) if is_filtered else {}
    former = {rule: end for rule, end in record["ports"].items() if end}
    commands = []
    if any(rule.startswith("meta") for rule in former) and "chain published {" not in rules:
        commands += [
            f"add chain {table} published",
            f"add chain {table} forward {{ type filter hook forward priority 0; }}",
            f"add rule {table} forward ct state new ct status dnat jump published",
        ]
    # A rule cannot time out, but the elements of a set can. nftables 1.1 refuses a set of protocols before `tcp dport`.
    for end in set(former.values()):
        elements = ", ".join(f"{kind} timeout {end - now}s" for kind in PACKET_TYPES)
        commands += [
            f"add set {table} until_{end} {{ type pkt_type; flags timeout; }}",
            f"add element {table} until_{end} {{ {elements} }}",
        ]
    for rule in sorted(former, key=lambda rule: rule.endswith("refuse")):
        chain = "published" if rule.startswith("meta") else "input"
        commands.append(f"add rule {table} {chain} meta pkttype @until_{former[rule]} {rule}")
    return commands


def keep_guarded_ports(table: str, rules: str, record: Dict[str, Any]) -> List[str]:
    """Commands that append the refusals of all ports that have ever been closed to containers. Updates the record."""
    before_containers = rules.partition('iifname "docker*" accept')[0]
    guarded = {ports for ports, chain in re.findall(PORT_RULE, before_containers, re.M) if chain == "refuse"}
    record["guarded"] = sorted(guarded.union(record.get("guarded", [])))
    return [f"add rule {table} input {ports} goto refuse" for ports in record["guarded"] if ports not in guarded]


def read_record(path: str) -> Dict[str, Any]:
    try:
        with open(path, encoding="utf-8") as file:
            return dict(json.load(file))
    except (OSError, ValueError):
        return {}


def write_record(path: str, record: Dict[str, Any]) -> None:
    """A full disk must not keep the host's services from starting."""
    try:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(f"{path}.new", "w", encoding="utf-8") as file:
            json.dump(record, file)
        os.replace(f"{path}.new", path)
    except OSError as error:
        print(f"{path} cannot be written: {error}", file=sys.stderr)


def main(rules_file: str, record_file: str) -> None:
    with open(rules_file, encoding="utf-8") as file:
        rules = file.read()
    record = read_record(record_file)
    table = re.findall(r"^table (.+) \{$", rules, re.M)[0]
    now = int(time.time())
    additions = [
        f"add element {table} {name} {{ {', '.join(elements)} }}"
        for name, elements in list_additions(rules, record, now).items()
        if elements
    ]
    commands = additions + keep_former_ports(table, rules, record, now) + keep_guarded_ports(table, rules, record)
    rules += "".join(f"{command}\n" for command in commands)
    if subprocess.run(["/usr/sbin/nft", "-f", "-"], input=rules.encode(), check=False).returncode != 0:
        sys.exit(
            "nftables refuses the rules. If this kernel lacks it, set `firewall.bareMetal: open`, "
            "and for Metronome `metronome.access.restricted: false`"
        )
    write_record(record_file, record)


if __name__ == "__main__":
    main(*sys.argv[1:])
