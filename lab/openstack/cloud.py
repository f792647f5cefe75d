#!/usr/bin/python3
"""Requests to the lab's cloud, several in one process, because each call of the command line client takes seconds.

  cloud.py identity < wanted.json  creates users, projects and the catalog
  cloud.py contents < wanted.json  creates images, flavors, networks, volume types and zones
  cloud.py list CLOUD …            lists servers, ports, volumes, … of each project, as JSON
  cloud.py delete CLOUD KIND NAME  deletes a server, volume or port, and waits until it is gone
  cloud.py empty CLOUD …           deletes everything that "list" shows, and waits until it is gone
  cloud.py health CLOUD            lists the problems of the control plane, as JSON

Every command can be repeated. OS_CLIENT_CONFIG_FILE is the path of clouds.yaml.
"""
import itertools
import json
import sys
import time

import openstack

SERVICES = {"image": "glance", "placement": "placement", "compute": "nova", "network": "neutron", "volumev3": "cinder"}


def wait_until(what, seconds, check):
    end = time.time() + seconds
    while not check():
        if time.time() > end:
            sys.exit("gave up waiting for %s after %d s" % (what, seconds))
        time.sleep(0.5)


def create_identity(cloud, want):
    ident = cloud.identity
    projects = {p.name: p for p in ident.projects()}
    roles = {r.name: r for r in ident.roles()}
    users = {u.name: u for u in ident.users()}

    def project(name):
        if name not in projects:
            projects[name] = ident.create_project(name=name, domain_id="default")
        return projects[name]

    def user(name, password, where, granted):
        got = users.get(name) or ident.create_user(
            name=name, password=password, domain_id="default", default_project_id=where.id)
        for role in granted:
            if role not in roles:
                roles[role] = ident.create_role(name=role)
            ident.assign_project_role_to_user(where, got, roles[role])

    service = project("service")
    for name in SERVICES.values():
        user(name, want["passwords"]["service-" + name], service, ["admin", "service"])
    for member in want["users"]:
        user(member["name"], want["passwords"]["user-" + member["name"]], project(member["project"]), ["member", "reader"])

    known = {s.type: s for s in ident.services()}
    have = {(e.service_id, e.interface, e.region_id) for e in ident.endpoints()}
    regions = {r.id for r in ident.regions()}
    for region in want["regions"]:
        if region not in regions:
            ident.create_region(id=region)
    for kind, name in SERVICES.items():
        entry = known.get(kind) or ident.create_service(name=name, type=kind)
        for interface, region in itertools.product(("public", "internal", "admin"), want["regions"]):
            if (entry.id, interface, region) not in have:
                ident.create_endpoint(service_id=entry.id, interface=interface,
                                      url=want["endpoints"][kind], region_id=region)



def ensure_image(cloud, name, path, stamp, disk="qcow2", container="bare", **properties):
    """Uploads the image unless the cloud has a complete copy of this build. Returns it."""
    images = [i for i in cloud.image.images(name=name)]
    for image in images:
        if image.status == "active" and image.properties.get("lab_build") == stamp:
            return image
    for image in images:    # incomplete or outdated; instances have their own copy
        cloud.image.delete_image(image)
    image = cloud.image.create_image(
        name=name, disk_format=disk, container_format=container, visibility="public", lab_build=stamp, **properties)
    with open(path, "rb") as data:
        image.data = data
        image.upload(cloud.image)
    return image


def volume_services(cloud):
    """Lists Cinder's services, which Debian 12's SDK has no method for."""
    return cloud.block_storage.get("/os-services").json()["services"]


def add_to_aggregate(cloud, aggregate, host):
    """Adds a compute host to an aggregate. Returns false while Nova has not discovered the host yet."""
    try:
        cloud.compute.add_host_to_aggregate(aggregate, host)
    except openstack.exceptions.NotFoundException:
        return False
    return True


def create_contents(cloud, want):
    properties = {"os_distro": "debian", "os_version": "12", "os_admin_user": "debian"}
    if want["virt"] != "lxc":
        kernel = ensure_image(cloud, "lab-kernel", want["directory"] + "/vmlinuz", want["build"], "aki", "aki")
        initrd = ensure_image(cloud, "lab-initrd", want["directory"] + "/initrd", want["build"], "ari", "ari")
        properties.update(kernel_id=kernel.id, ramdisk_id=initrd.id, hw_rng_model="virtio", hw_disk_bus="virtio",
                          hw_vif_model="virtio", os_command_line="root=/dev/vda console=ttyS0")
    for image in want["images"]:
        ensure_image(cloud, image["name"], "%s/generation-%d.qcow2" % (want["directory"], image["generation"]),
               want["build"], min_disk=2, min_ram=256, **properties)

    flavors = {f.name for f in cloud.compute.flavors()}
    for flavor in want["flavors"]:
        if flavor["name"] not in flavors:
            cloud.compute.create_flavor(name=flavor["name"], ram=flavor["ramMiB"], disk=flavor["diskGiB"], vcpus=flavor["vcpus"])

    types = {t.name for t in cloud.block_storage.types()}
    for name in want["volumeTypes"]:
        if name not in types:
            cloud.block_storage.create_type(name=name, extra_specs={"volume_backend_name": "loop"})

    hosts = {h["name"] for h in want["compute"]}
    first = want["compute"][0]["name"]

    def agents():
        alive = {(a.agent_type, a.host) for a in cloud.network.agents() if a.is_alive}
        return {("DHCP agent", first), *(("Linux bridge agent", host) for host in hosts)} <= alive

    wait_until("neutron's agents", 240, agents)
    provider = want["network"]
    net = cloud.network.find_network(provider["name"]) or cloud.network.create_network(
        name=provider["name"], is_shared=True, is_router_external=True,
        provider_network_type="flat", provider_physical_network="provider")
    if not cloud.network.find_subnet(provider["subnet"]):
        cloud.network.create_subnet(
            name=provider["subnet"], network_id=net.id, ip_version=4, cidr=provider["cidr"], gateway_ip=want["gateway"],
            is_dhcp_enabled=True, allocation_pools=[{"start": provider["pool"][0], "end": provider["pool"][1]}])

    wait_until("nova-compute", 240, lambda: hosts <= {
        s.host for s in cloud.compute.services() if s.binary == "nova-compute" and s.state == "up"})
    # The scheduler ignores the zone of a host that was added to it before placement knew the host.
    wait_until("placement's view of the compute hosts", 240, lambda: hosts <= {r.name for r in cloud.placement.resource_providers()})
    aggregates = {a.name: a for a in cloud.compute.aggregates()}
    for host in want["compute"]:
        aggregate = aggregates.get(host["zone"]) or cloud.compute.create_aggregate(
            name=host["zone"], availability_zone=host["zone"])
        if host["name"] not in (aggregate.hosts or []):
            wait_until("the scheduler's discovery of " + host["name"], 120, lambda: add_to_aggregate(cloud, aggregate, host["name"]))
    zones = {h["zone"] for h in want["compute"]}
    wait_until("cinder-volume", 240, lambda: zones <= {
        s["zone"] for s in volume_services(cloud) if s["binary"] == "cinder-volume" and s["state"] == "up"})
    # A scheduler that starts late misses a backend's first report, and fails its volumes until the next one. Pools are named HOST@BACKEND#POOL.
    wait_until("cinder-scheduler's view of the zones", 240, lambda: zones <= {
        p["name"].partition("@")[2].partition("#")[0] for p in cloud.block_storage.get("/scheduler-stats/get_pools").json()["pools"]})

    # Back to the stock quotas, whatever an interrupted test has left.
    for name in want["projects"]:
        project = cloud.identity.find_project(name)
        cloud.compute.delete("/os-quota-sets/" + project.id)
        cloud.block_storage.delete("/os-quota-sets/" + project.id)
        cloud.network.delete_quota(project.id)


def list_contents(cloud):
    """Everything in a project, except the ports of the network service."""
    mine = cloud.current_project_id
    return {
        "servers": [{
            "id": s["id"], "name": s["name"], "status": s["status"], "task": s["OS-EXT-STS:task_state"],
            "zone": s["OS-EXT-AZ:availability_zone"], "image": s["image"]["id"] if s["image"] else None,
            "addresses": sorted(a["addr"] for every in s["addresses"].values() for a in every),
            "volumes": [v["id"] for v in s["os-extended-volumes:volumes_attached"]], "fault": s.get("fault", {}).get("message")}
            for s in cloud.compute.get("/servers/detail").json()["servers"]],
        "ports": [{
            "id": p.id, "name": p.name, "status": p.status, "device": p.device_id, "owner": p.device_owner,
            "addresses": [i["ip_address"] for i in p.fixed_ips], "securityGroups": p.security_group_ids}
            for p in cloud.network.ports(project_id=mine) if not p.device_owner.startswith("network:")],
        "volumes": [{
            "id": v.id, "name": v.name, "status": v.status, "zone": v.availability_zone, "type": v.volume_type, "sizeGiB": v.size,
            "servers": [a["server_id"] for a in v.attachments]} for v in cloud.block_storage.volumes(details=True)],
        "snapshots": [{"id": s.id, "name": s.name, "volume": s.volume_id} for s in cloud.block_storage.snapshots()],
        "networks": [{"id": n.id, "name": n.name} for n in cloud.network.networks(project_id=mine)],
        "subnets": [{"id": s.id, "name": s.name} for s in cloud.network.subnets(project_id=mine)],
        "routers": [{"id": r.id, "name": r.name} for r in cloud.network.routers(project_id=mine)],
        "floatingAddresses": [{"id": f.id, "address": f.floating_ip_address, "port": f.port_id} for f in cloud.network.ips(project_id=mine)],
        "securityGroups": [{"id": g.id, "name": g.name, "rules": len(g.security_group_rules)} for g in cloud.network.security_groups(project_id=mine)],
        "addressGroups": [{"id": g.id, "name": g.name} for g in cloud.network.address_groups(project_id=mine)],
        "serverGroups": [{"id": g.id, "name": g.name, "members": g.member_ids} for g in cloud.compute.server_groups()],
        "keyPairs": [{"name": k.name} for k in cloud.compute.keypairs()],
    }


def delete_object(cloud, kind, name):
    find, remove = {
        "server": (cloud.compute.find_server, cloud.compute.delete_server),
        "volume": (cloud.block_storage.find_volume, cloud.block_storage.delete_volume),
        "port": (cloud.network.find_port, cloud.network.delete_port),
    }[kind]
    found = find(name)
    if not found:
        sys.exit("there is no %s %s" % (kind, name))
    remove(found)
    wait_until("the deletion of %s %s" % (kind, name), 120, lambda: not find(found.id))


def empty_project(cloud):
    """Deletes everything in a project, dependent objects first."""
    mine = cloud.current_project_id
    compute, network, storage = cloud.compute, cloud.network, cloud.block_storage
    for server in compute.servers():
        compute.delete_server(server, force=True)
    wait_until("the deletion of all servers", 180, lambda: not list(compute.servers()))
    for address in network.ips(project_id=mine):
        network.delete_ip(address)
    for router in network.routers(project_id=mine):
        for port in network.ports(device_id=router.id):
            if port.device_owner == "network:router_interface":
                network.remove_interface_from_router(router, port_id=port.id)
        network.delete_router(router)
    for port in network.ports(project_id=mine):
        if not port.device_owner.startswith("network:"):
            network.delete_port(port)
    for one in network.networks(project_id=mine):
        network.delete_network(one)
    for snapshot in storage.snapshots():
        storage.delete_snapshot(snapshot)
    wait_until("the deletion of all snapshots", 120, lambda: not list(storage.snapshots()))
    for volume in storage.volumes():
        storage.delete_volume(volume, force=False)
    wait_until("the deletion of all volumes", 120, lambda: not list(storage.volumes()))
    for group in network.security_groups(project_id=mine):
        if group.name != "default":
            network.delete_security_group(group)
    for group in network.address_groups(project_id=mine):
        network.delete_address_group(group)
    for group in compute.server_groups():
        compute.delete_server_group(group)
    for pair in compute.keypairs():
        compute.delete_keypair(pair)


def find_problems(cloud):
    problems = []
    for binary in cloud.compute.services():
        if binary.state != "up":
            problems.append("%s on %s is %s" % (binary.binary, binary.host, binary.state))
    for agent in cloud.network.agents():
        if not agent.is_alive:
            problems.append("%s on %s does not report" % (agent.agent_type, agent.host))
    for binary in volume_services(cloud):
        if binary["state"] != "up":
            problems.append("%s on %s is %s" % (binary["binary"], binary["host"], binary["state"]))
    return problems


def main(verb, *rest):
    want = json.load(sys.stdin) if verb in ("identity", "contents") else {}
    admin = lambda: openstack.connect(cloud=want.get("adminCloud") or rest[-1])
    if verb == "identity":
        create_identity(admin(), want)
    elif verb == "contents":
        create_contents(admin(), want)
    elif verb == "health":
        print(json.dumps(find_problems(admin())))
    elif verb == "list":
        print(json.dumps([list_contents(openstack.connect(cloud=name)) for name in rest]))
    elif verb == "empty":
        for name in rest:
            empty_project(openstack.connect(cloud=name))
    elif verb == "delete":
        delete_object(openstack.connect(cloud=rest[0]), rest[1], rest[2])
    else:
        sys.exit(__doc__)


main(*(sys.argv[1:] or [""]))
