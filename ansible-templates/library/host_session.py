"""Runs one program after another over a single SSH login: the host's end of clients/ssh/pythonSession.ts.

Each line of standard input is a request. Its modules are loaded once and stay. Its code runs in a child process, so
that it leaves nothing behind for the next request, such as a changed environment.
"""

import json
import os
import sys


def serve_requests() -> None:
    """Ends with the input, or with the first program that fails."""
    names = vars(sys.modules["__main__"])
    for line in iter(sys.stdin.buffer.readline, b""):
        print("\npulumi-mesos: begin", flush=True)
        request = json.loads(line.decode())
        for module in request["modules"]:
            exec(module, names)
        child = os.fork()
        if child == 0:
            exec(request["code"], names)
            sys.stdout.flush()
            os._exit(0)
        status = os.waitpid(child, 0)[1]
        if os.WIFSIGNALED(status):
            sys.exit(f"Python was ended by signal {os.WTERMSIG(status)}")
        if status != 0:
            sys.exit(os.WEXITSTATUS(status))
        print("\npulumi-mesos: end", flush=True)


serve_requests()
