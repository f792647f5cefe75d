"""A user's JupyterLab as a Marathon task. The token is in neither its arguments nor its environment."""

import os
import sys
import tempfile

from jupyterlab.labapp import LabApp
from tornado.ioloop import PeriodicCallback
from traitlets.config import Config

from .account import Account
from .kernels import KernelConnection, guard_memory

TOKEN_POLL_MS = 5000


def create_config(account: Account) -> Config:
    config = Config()
    config.IdentityProvider.token = account.token
    # Logins survive a restart, but not a new token.
    config.ServerApp.cookie_secret = account.derive("cookies")
    config.ServerApp.ip = "0.0.0.0"
    config.ServerApp.port = int(os.environ["PORT0"])
    config.ServerApp.port_retries = 0
    if "MARATHON_APP_LABEL_HAPROXY_0_BACKEND_TLS" in os.environ:
        # With its key. Tornado reads the file for each connection, so a new certificate needs no restart.
        config.ServerApp.certfile = str(account.certificate_file)
    # Under any other name, such as the agent's, the pages of one user would share their cookies with those of another.
    config.ServerApp.allow_remote_access = False
    config.ServerApp.local_hostnames = [os.environ["MARATHON_APP_LABEL_HAPROXY_0_VHOST"]]
    config.ServerApp.trust_xheaders = True
    config.ServerApp.open_browser = False
    config.LabApp.open_browser = False
    # The load balancer closes connections that are idle.
    config.ServerApp.tornado_settings = {"ws_ping_interval": int(os.environ["MESOS_DASK_PING_MS"])}
    # Over TCP, every user of the host could subscribe to a kernel's output.
    config.KernelManager.transport = "ipc"
    config.ServerApp.kernel_websocket_connection_class = KernelConnection
    return config


def main() -> None:
    account = Account()
    os.chdir(os.environ["HOME"])
    os.environ["PATH"] = os.pathsep.join([os.path.dirname(sys.executable), os.environ.get("PATH", os.defpath)])
    # Not in the home folder or the sandbox: the path of a socket may have only 107 characters.
    with tempfile.TemporaryDirectory(prefix="jupyter-", dir="/tmp") as runtime_dir:
        os.environ["JUPYTER_RUNTIME_DIR"] = runtime_dir
        server = LabApp.initialize_server(argv=[], config=create_config(account))

        def stop_if_renewed() -> None:
            if account.read_token() != account.token:
                server.log.warning("The token has been renewed: stopping, so that Marathon starts a new server")
                server.stop()

        server.io_loop.add_callback(PeriodicCallback(stop_if_renewed, TOKEN_POLL_MS).start)
        guard_memory(server, int(float(os.environ["MARATHON_APP_RESOURCE_MEM"])))
        server.start()


if __name__ == "__main__":
    main()
