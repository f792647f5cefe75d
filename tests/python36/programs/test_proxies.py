"""A host's web proxy gets no request for the site, and no password."""

import os
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Iterator, List, Tuple

import mesos_copies
import pytest
from fake_commands import Answer, Commands
from host_image import ImageRepository
from host_install import open_url
from mesos_stores import use_proxies_of_timers

TRANSFER = Path(__file__).parents[3] / "workloads/campaigns/program/transfer.sh"
Web = Tuple[str, List[str]]


@pytest.fixture
def web(monkeypatch: pytest.MonkeyPatch) -> Iterator[Web]:
    """A server that is also the host's proxy. Yields its address, and the requests that it got as the proxy."""
    proxied: List[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if not self.path.startswith("/"):
                proxied.append(self.path)
            self.send_response(401 if self.path == "/closed" else 200)
            self.end_headers()
            self.wfile.write(b'{"master/elected": 1}')

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        address = f"127.0.0.1:{server.server_port}"
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            monkeypatch.delenv(name)
        monkeypatch.setenv("http_proxy", f"http://{address}")
        yield address, proxied
        server.shutdown()


def test_a_master_is_asked_directly_and_its_refusal_is_kept(web: Web, monkeypatch: pytest.MonkeyPatch) -> None:
    address, proxied = web
    monkeypatch.setattr(mesos_copies, "failed_requests", [])
    settings = dict(zip(("address", "port"), address.split(":")))
    assert mesos_copies.leads_masters(settings)
    assert mesos_copies.ask_master(settings, "/closed") is None
    assert mesos_copies.failed_requests == [f"http://{address}/closed: HTTP Error 401: Unauthorized"]
    assert proxied == []


def test_downloads_use_the_proxy_unless_it_could_read_their_login(web: Web) -> None:
    address, proxied = web
    open_url(f"http://{address}/public").close()
    open_url(f"http://ann:secret@{address}/private").close()
    ImageRepository(f"http://{address}", b"ann:secret").send(f"http://{address}/image", "Basic secret").close()
    Path("token").write_text("secret")
    script = f". {TRANSFER}; _curl http://{address}/input ''; _curl http://{address}/output token"
    subprocess.run(["sh", "-ec", script], stdout=subprocess.DEVNULL, check=True)
    assert proxied == [f"http://{address}/public", f"http://{address}/input"]


def test_a_login_reaches_an_s3_store_as_the_timers_do(commands: Commands, monkeypatch: pytest.MonkeyPatch) -> None:
    commands.answer("systemctl show-environment", Answer("LANG=C\nhttps_proxy=http://units\nno_proxy=$'*.site'\n"))
    monkeypatch.setenv("HTTP_PROXY", "http://logins")
    monkeypatch.setenv("INVOCATION_ID", "1")
    use_proxies_of_timers()
    assert os.environ["HTTP_PROXY"] == "http://logins"
    monkeypatch.delenv("INVOCATION_ID")
    use_proxies_of_timers()
    proxies = {name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")}
    assert proxies == {"https_proxy": "http://units", "no_proxy": "*.site"}
