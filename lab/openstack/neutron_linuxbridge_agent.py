"""neutron-linuxbridge-agent with two fixes to its rules against forged MAC addresses.

New kernels refuse to delete an ebtables rule that has a set of addresses. The agent would retry forever and connect no other
instance. Flushing the chain has the same effect and works.

The agent also replaces these rules at every update of a port, and the instance can send nothing in between. Rules for the same
addresses are therefore left alone.
"""
import sys

from neutron.cmd.eventlet.plugins.linuxbridge_neutron_agent import main    # first, as in nova_compute.py
from neutron.plugins.ml2.drivers.linuxbridge.agent import arp_protect

install_address_rules = arp_protect._install_mac_spoofing_protection


def find_address_rules(vif, current_rules):
    return [rule for rule in current_rules if "-i %s" % vif in rule and "--among-src" in rule]


def delete_address_rules(vif, current_rules):
    chain = arp_protect._mac_chain_name(vif)
    if find_address_rules(vif, current_rules):
        arp_protect.ebtables(["-F", chain])
        arp_protect.ebtables(["-A", chain, "-j", "DROP"])


def parse_addresses(addresses):
    """ebtables prints them without leading zeros."""
    return {tuple(int(byte, 16) for byte in address.split(":")) for address in addresses if address}


def update_address_rules(vif, port, current_rules):
    wanted = [owner["mac_address"] for owner in [port, *(port.get("allowed_address_pairs") or [])]]
    lists = [rule.split("--among-src")[1].split()[0] for rule in find_address_rules(vif, current_rules)]
    is_current = parse_addresses(",".join(lists).split(",")) == parse_addresses(wanted)
    if not (is_current and arp_protect._mac_vif_jump_present(vif, current_rules)):
        install_address_rules(vif, port, current_rules)


arp_protect._delete_vif_mac_rules = delete_address_rules
arp_protect._install_mac_spoofing_protection = update_address_rules
sys.exit(main())
