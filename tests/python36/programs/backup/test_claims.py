"""A host that comes back after the site has moved on is shut out of the store."""

import json
import os
from typing import List, Tuple

import pytest
from data_site import DataSite
from folders import read_tree, write_tree
from mesos_claims import claim_store
from mesos_stores import StoreError

# Seconds after bm4's own deployment, and the hosts.
Deployments = List[Tuple[int, str]]


def claim(site: DataSite, deployments: Deployments) -> None:
    settings = site.deploy("bm4", "bm5")[0].settings
    for later_sec, hosts in deployments:
        time_sec, first = int(site.clock.now) + later_sec, hosts.split()[0]
        manifest = json.dumps({"hosts": hosts.split()})
        write_tree(site.entry / ".hosts", {f"{first}@{time_sec}/manifest.json": manifest})
    claim_store(settings, str(site.entry / ".hosts"))


@pytest.mark.parametrize(
    "deployments",
    [[(1, "bm4")], [(1, "bm6")], [(1, "bm4"), (2, "bm5 bm4")], [(1, "bm7 bm4"), (2, "bm6 bm4"), (3, "bm5")]],
)
def test_a_later_namesake_or_a_latest_site_without_the_host_shuts_it_out(
    site: DataSite, deployments: Deployments
) -> None:
    with pytest.raises(StoreError, match=r"bm4 no longer writes to the site's backups.*touch /\S+/db.json"):
        claim(site, deployments)
    assert len(os.listdir(site.entry / ".hosts")) == len(deployments)


@pytest.mark.parametrize("deployments", [[], [(-1, "bm4"), (0, "bm6")], [(1, "bm5 bm4")], [(1, "bm6"), (2, "bm5 bm4")]])
def test_otherwise_it_leaves_its_claim(site: DataSite, deployments: Deployments) -> None:
    write_tree(site.entry / ".hosts", {".bm6@9999999999/": "", "bm6@9999999999.new/": ""})
    claim(site, deployments)
    claim_store(site.hosts["bm4"].settings, str(site.entry / ".hosts"))
    assert read_tree(site.entry / f".hosts/bm4@{site.clock.now:.0f}") == {"manifest.json": '{"hosts": ["bm4", "bm5"]}'}
