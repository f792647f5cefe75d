"""A user's access to the analysis framework. Needs only the standard library."""

from __future__ import annotations

import hmac
import json
import os
import time
from contextlib import closing
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

TIMEOUT_SEC = 3


class RefusedError(ValueError):
    """The framework does not accept a request. The message gives the reason."""


class Account:
    """The user for whom this notebook or worker runs."""

    def __init__(self) -> None:
        if "MESOS_DASK_USER" not in os.environ:
            raise RuntimeError(
                "MesosCluster works only in the site's JupyterLab. From elsewhere, connect a Client to a cluster "
                "that runs there: see MesosCluster.write_credentials."
            )
        self.user = os.environ["MESOS_DASK_USER"]
        self._dir = Path(os.environ["MESOS_DASK_DIR"])
        self.certificate_file = self._dir / f"{self.user}.pem"
        self._leader = ""
        self.token = self.read_token()

    def read_token(self) -> str:
        return (self._dir / f"{self.user}.token").read_text().strip()

    def read_settings(self) -> dict[str, Any]:
        """The site's settings for this host, which may change while a notebook runs."""
        settings: dict[str, Any] = json.loads((self._dir / "settings.json").read_text())
        return settings

    def derive(self, purpose: str) -> bytes:
        """32 bytes that only those who have the token can compute."""
        return hmac.digest(self.token.encode(), purpose.encode(), "sha256")

    def send(self, path: str, fields: dict[str, Any]) -> dict[str, Any]:
        """Sends a signed request to the instance that leads. Raises RefusedError or ConnectionError."""
        faults = []
        for server in sorted(self.read_settings()["servers"], key=lambda one: one != self._leader):
            try:
                status, text = self._post(server, path, fields)
            except (OSError, HTTPException) as error:
                faults.append(f"{server}: {error}")
                continue
            if status == HTTPStatus.OK:
                self._leader = server
                answer: dict[str, Any] = json.loads(text)
                return answer
            if status < HTTPStatus.INTERNAL_SERVER_ERROR:
                raise RefusedError(text)
            faults.append(f"{server}: {text}")
        raise ConnectionError(f"the analysis framework is not available ({'; '.join(faults)})")

    def _post(self, server: str, path: str, fields: dict[str, Any]) -> tuple[int, str]:
        body = json.dumps({**fields, "sentMs": time.time() * 1000})
        headers = {"X-User": self.user, "X-Signature": self.derive(f"{path}\n{body}").hex()}
        with closing(HTTPConnection(server, timeout=TIMEOUT_SEC)) as connection:
            connection.request("POST", path, body, headers)
            response = connection.getresponse()
            return response.status, response.read().decode().strip()
