"""The apps of the search. `GET /` says which one answers, and `GET /ROW` adds a row to the database in its volume."""

import contextlib
import json
import os
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        answer: dict[str, object] = {"app": os.environ["APP"], "version": int(os.environ["VERSION"])}
        if self.path != "/":
            with contextlib.closing(sqlite3.connect("data/rows.db")) as database, database:
                database.execute("create table if not exists notes (name text)")
                database.execute("insert into notes values (?)", [self.path[1:]])
                answer["rows"] = [name for (name,) in database.execute("select name from notes")]
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())


HTTPServer(("", int(os.environ["PORT0"])), Handler).serve_forever()
