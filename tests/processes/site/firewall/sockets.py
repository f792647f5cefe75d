"""Both ends of the connections in the tests of the firewall.

Usage: sockets.py listen PORT... | sockets.py probe [USER@]SOURCE>ADDRESS:PORT[/udp]...
"""

import os
import pwd
import re
import select
import socket
import sys


def listen(ports: list[str]) -> None:
    """By TCP and UDP, on all addresses of both families, until standard input ends."""
    servers = []
    for port in ports:
        for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            server = socket.socket(socket.AF_INET6, kind)
            server.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
            server.bind(("::", int(port)))
            if kind == socket.SOCK_STREAM:
                server.listen()
            servers.append(server)
    print("ready", flush=True)
    while True:
        ready = select.select([0, *(server.fileno() for server in servers)], [], [])[0]
        if 0 in ready:
            return
        for server in (server for server in servers if server.fileno() in ready):
            if server.type == socket.SOCK_STREAM:
                server.accept()[0].close()
            else:
                server.sendto(*server.recvfrom(64))


def probe(text: str) -> str:
    user, source, address, port, udp = re.findall(r"^(?:(.+)@)?(.*)>(.+):(\d+)(/udp)?$", text)[0]
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    os.seteuid(pwd.getpwnam(user or "root").pw_uid)
    with socket.socket(family, socket.SOCK_DGRAM if udp else socket.SOCK_STREAM) as client:
        os.seteuid(0)
        client.settimeout(10)
        client.bind((source, 0))
        try:
            client.connect((address, int(port)))
            if udp:
                client.send(b"?")
                client.recv(1)
        except ConnectionRefusedError:
            return "refused"
        except OSError as error:
            return str(error)
    return "open"


if __name__ == "__main__":
    if sys.argv[1] == "listen":
        listen(sys.argv[2:])
    else:
        print("\n".join(probe(text) for text in sys.argv[2:]))
