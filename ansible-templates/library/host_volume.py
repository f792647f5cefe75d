"""Finds, formats, mounts and grows the data volume."""
import os
import re
import shutil
import stat
import time

from host_base import ROOT_FILE, must, read_bytes, run, write_file


def filesystem(device):
    """Signatures on a device: {} if it is blank, else at least one of TYPE, PTTYPE, UUID, or "unreadable"."""
    code, out, err = run("blkid", "-p", "-o", "export", device)
    found = dict(line.split("=", 1) for line in out.splitlines() if "=" in line)
    found.pop("DEVNAME", None)
    if found:
        return found
    if code == 2 and not run("wipefs", "-n", "-p", device)[1].strip():
        return {}
    return {"unreadable": (err.strip() or "several signatures")[-200:]}


def volume_device(volume):
    """Path of the attached disk, or None. Its serial number begins with the volume's id, of which virtio keeps 20
    characters. A host without such names, for example a container, has the disk where Nova attached it."""
    by_id = "/dev/disk/by-id"
    for name in sorted(os.listdir(by_id)) if os.path.isdir(by_id) else []:
        if volume["id"][:20] in name and "-part" not in name:
            return os.path.realpath(os.path.join(by_id, name))
    code, out, _ = run("blkid", "-U", volume["id"])
    if code == 0 and os.path.exists(out.strip()):
        return out.strip()
    try:
        return volume["device"] if stat.S_ISBLK(os.stat(volume["device"]).st_mode) else None
    except OSError:
        return None


def mounted_source(path):
    """Source of the topmost mount on a path, or None."""
    source = None
    for line in (read_bytes("/proc/self/mountinfo") or b"").decode(errors="replace").splitlines():
        left, _, right = line.partition(" - ")
        if left.split()[4] == path:
            source = right.split()[1]
    return source


def describe_filesystem(found):
    if "unreadable" in found:
        return "it cannot be read (%s)" % found["unreadable"]
    what = found.get("TYPE") or "a partition table (%s)" % found.get("PTTYPE", "unknown")
    return "it holds %s, labelled %s, UUID %s" % (what, found.get("LABEL", "-"), found.get("UUID", "-"))


def volume_state(volume):
    """State (mounted, formatted, blank, foreign or missing), with the device or the reason.

    A filesystem is the site's own if its UUID is the volume's id. Any other one is foreign and never touched."""
    def is_own(found):
        return found.get("UUID", "").lower() == volume["id"].lower()

    source = mounted_source(volume["mount"])
    if source is not None:
        if is_own(filesystem(source) if source.startswith("/dev/") else {}):
            return {"state": "mounted", "detail": source}
        return {"state": "foreign", "detail": "%s is mounted on %s" % (source, volume["mount"])}
    device = volume_device(volume)
    if device is None:
        return {"state": "missing", "detail": volume["device"]}
    found = filesystem(device)
    if not found:
        return {"state": "blank", "detail": device}
    if is_own(found):
        return {"state": "formatted", "detail": device}
    return {"state": "foreign", "detail": describe_filesystem(found)}


def format_volume(volume, device):
    kind = volume["filesystem"]
    if shutil.which("mkfs." + kind) is None:
        raise RuntimeError("the host has no mkfs.%s; install %s" % (kind, "xfsprogs" if kind == "xfs" else "e2fsprogs"))
    if kind == "xfs":
        must("mkfs.xfs", "-q", "-m", "uuid=" + volume["id"], device)
    else:
        must("mkfs.ext4", "-q", "-m", "1", "-U", volume["id"], device)
    if shutil.which("udevadm"):
        run("udevadm", "settle", "--timeout=10")


def write_mount_unit(volume, device):
    # Disks may have other names after a reboot. Containers have no names by UUID.
    by_uuid = "/dev/disk/by-uuid/" + volume["id"]
    name = must("systemd-escape", "--path", "--suffix=mount", volume["mount"]).strip()
    text = ("# Written by pulumi-mesos.\n[Unit]\nDescription=Data volume %s\n\n[Mount]\nWhat=%s\nWhere=%s\nType=%s\n\n"
            # Not part of local-fs.target: a host without its volume boots, and only the services on it do not start.
            "[Install]\nWantedBy=multi-user.target\n"
            % (volume["id"], by_uuid if os.path.exists(by_uuid) else device, volume["mount"], volume["filesystem"]))
    write_file("/etc/systemd/system/" + name, text.encode(), ROOT_FILE)
    return name


def device_gib(device: str) -> int:
    with open(device, "rb") as f:
        return round(f.seek(0, os.SEEK_END) / 2**30)


def filesystem_gib(mount: str) -> int:
    """Rounded, because a filesystem may leave the last blocks unused. statvfs would leave out its own structures."""
    device = mounted_source(mount)
    if filesystem(device).get("TYPE") == "xfs":
        numbers = re.findall(r"^data +=.*bsize=(\d+) +blocks=(\d+)", must("xfs_growfs", "-n", mount), re.M)[0]
    else:
        numbers = re.findall(r"^Block (?:count|size): +(\d+)", must("env", "LC_ALL=C", "dumpe2fs", "-h", device), re.M)
    return round(int(numbers[0]) * int(numbers[1]) / 2**30)


def wait_for_size(device: str, size_gib: int) -> None:
    """Cinder reports the new size before Nova has told the machine, and a SCSI disk has to be asked for it."""
    rescan = "/sys/class/block/%s/device/rescan" % os.path.basename(device)
    for _ in range(60):
        if device_gib(device) >= size_gib:
            return
        if os.access(rescan, os.W_OK):
            with open(rescan, "w") as f:
                f.write("1")
        time.sleep(1)
    raise RuntimeError("the machine still sees %d of the volume's %d GiB; stop and start it, then run up"
                       % (device_gib(device), size_gib))


def grow_filesystem(mount: str, changes: list) -> None:
    """Makes a mounted filesystem fill its device."""
    device = mounted_source(mount)
    if filesystem_gib(mount) >= device_gib(device):
        return
    if filesystem(device).get("TYPE") == "xfs":
        must("xfs_growfs", "-d", mount)
    else:
        must("resize2fs", device)
    changes.append("file system on %s grown to %d GiB" % (mount, device_gib(device)))


def fit_volume(volume: dict, may_grow: bool) -> dict:
    """The size of the filesystem and what has changed, or the fault. Empty if the volume is not mounted."""
    device, changes = mounted_source(volume["mount"]), []
    try:
        if device is None or volume_state(volume)["state"] != "mounted":
            return {}
        if may_grow:
            wait_for_size(device, volume["sizeGiB"])
            grow_filesystem(volume["mount"], changes)
        return {"sizeGiB": filesystem_gib(volume["mount"]), "changes": changes}
    except (OSError, RuntimeError) as error:
        return {"fault": str(error)}


def mount_volume(volume, changes):
    """Mounts the volume now and at every boot. Formats it only if it is blank."""
    state = volume_state(volume)
    if state["state"] == "mounted":
        return
    if state["state"] in ("foreign", "missing"):
        raise RuntimeError("the data volume %s cannot be mounted: it is %s (%s)"
                           % (volume["id"], state["state"], state["detail"]))
    if state["state"] == "blank":
        format_volume(volume, state["detail"])
        changes.append("data volume formatted (%s)" % volume["filesystem"])
    os.makedirs(volume["mount"], exist_ok=True)
    unit = write_mount_unit(volume, state["detail"])
    must("systemctl", "daemon-reload")
    must("systemctl", "-q", "enable", unit)
    must("systemctl", "restart", unit)
    state = volume_state(volume)
    if state["state"] != "mounted":
        raise RuntimeError("the data volume %s is not mounted on %s: %s"
                           % (volume["id"], volume["mount"], state["detail"]))
    changes.append("data volume mounted on %s" % volume["mount"])
    try:
        grow_filesystem(volume["mount"], changes)
    except RuntimeError as error:
        # The services can start all the same, and a refresh reports the size.
        changes.append("file system not grown: %s" % error)


def release_volume(volume, changes):
    """Writes everything to the disk and unmounts it. It stays mounted while another service uses it."""
    os.sync()
    if mounted_source(volume["mount"]) is not None and run("umount", volume["mount"])[0] == 0:
        changes.append("data volume unmounted")
