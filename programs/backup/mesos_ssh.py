#!/usr/bin/env python3
"""ssh, without what the other account's login shell prints. Python 3.6.

    mesos_ssh.py ARGUMENTS-OF-SSH

As a program, it takes the place of ssh for sftp and restic, which cannot skip anything. Commands are marked as in
clients/ssh/command.ts.
"""

import os
import re
import subprocess
import sys
from typing import List, Tuple

PROGRAM = os.path.abspath(__file__)
MARK = "pulumi-mesos:start"
# The host's ssh_config may have settings for work at a terminal. OpenSSH before 7.6 does not know them all.
OPTIONS = ["IgnoreUnknown=*", "RequestTTY=no", "RemoteCommand=none", "PermitLocalCommand=no", "ForwardX11=no"]
OPTIONS += ["ClearAllForwardings=yes", "ControlMaster=no", "LogLevel=INFO"]
SSH = ["ssh", *(f"-o{option}" for option in OPTIONS)]
SSH_FAILED = 255
# A server's first packet: its length, SSH_FXP_VERSION, and version 3 (draft-ietf-secsh-filexfer-02, section 4).
SFTP_START = re.compile(rb"\x00\x00..\x02\x00\x00\x00\x03", re.DOTALL)


def last_line(output: bytes) -> str:
    return output.decode(errors="replace").strip().rpartition("\n")[2]


def run_command(login: List[str], command: str, data: bytes, timeout_sec: int) -> Tuple[bytes, str]:
    """Runs one line of a POSIX shell. Returns its output, and why it has failed, or ""."""
    # The account's shell may be csh or fish.
    script = re.sub(r"['!\\]", r"'\\\g<0>'", f"echo {MARK}; echo {MARK} >&2; {command}")
    result = subprocess.run(
        [*SSH, *login, f"exec /bin/sh -c '{script}'"],
        input=data,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        timeout=timeout_sec,
        check=False,
    )
    line = f"{MARK}\n".encode()
    greeting, mark, output = result.stdout.partition(line)
    reason = last_line(result.stderr.split(line, 1)[-1]) or f"exit status {result.returncode}"
    if not mark and result.returncode != SSH_FAILED:
        return b"", f"the account's login shell does not run commands: {last_line(greeting) or reason}"
    return output, "" if result.returncode == 0 else reason


def relay_sftp(arguments: List[str]) -> int:
    """Returns the exit status of ssh, by which restic knows a lost connection."""
    ssh = subprocess.Popen([*SSH, *arguments], stdout=subprocess.PIPE, bufsize=0)
    assert ssh.stdout is not None
    received, start = b"", None
    while start is None:
        chunk = ssh.stdout.read(4096)
        if not chunk:
            if received and ssh.wait() != SSH_FAILED:
                print(f"the account's login shell does not start SFTP: {last_line(received)}", file=sys.stderr)
            return ssh.wait() or 1
        received += chunk
        start = SFTP_START.search(received)
    sys.stdout.buffer.write(received[start.start() :])
    sys.stdout.buffer.flush()
    with ssh:
        subprocess.call(["cat"], stdin=ssh.stdout)
    return ssh.returncode


if __name__ == "__main__":
    sys.exit(relay_sftp(sys.argv[1:]))
