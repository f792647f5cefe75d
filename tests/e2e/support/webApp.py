"""A web app that warms up before it is ready, and finishes its requests after SIGTERM. VERSION can make it fail."""

import os
import signal
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

VERSION = os.environ["VERSION"]
NAME = " ".join([VERSION, os.environ["HOST"], os.environ["PORT0"]]).encode()
READY_AT = time.time() + float(os.environ["WARM_SEC"])
busy = set()
stopping = threading.Event()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def stream(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n")
        while True:
            self.wfile.write(NAME + b"\n")
            time.sleep(1)

    def do_GET(self):
        if self.path == "/stream":
            self.stream()
        busy.add(self)
        try:
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            time.sleep(3 if self.path == "/slow" else 0)
            works = self.path == "/health" or (VERSION != "wrong" and time.time() >= READY_AT)
            self.close_connection |= stopping.is_set()
            head = b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n" % (200 if works else 500, len(NAME))
            self.wfile.write(head + b"Connection: close\r\n" * self.close_connection + b"\r\n" + NAME)
        finally:
            busy.discard(self)

    def do_POST(self):
        self.do_GET()


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_):
        pass


if VERSION == "crash":
    sys.exit("cannot read its settings")
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
server = Server(("", int(os.environ["PORT0"])), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
signal.sigwait([signal.SIGTERM])
stopping.set()
time.sleep(2)
server.socket.shutdown(0)
server.shutdown()
while busy:
    time.sleep(0.05)
