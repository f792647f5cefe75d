"""Runs one task with avmesos, which is set up as Airflow's Mesos provider does it. Reads Airflow's configuration."""

import configparser
import os
import sys
from typing import Any

from avmesos.client import MesosClient

config = configparser.ConfigParser()
config.read_file(sys.stdin)
settings = config["mesos"]
scheme = "https" if settings.getboolean("mesos_ssl") else "http"
client = MesosClient(mesos_urls=[f"{scheme}://{settings['master']}"], frameworkName="Airflow", frameworkId=None)
client.set_role(settings["framework_role"])
client.set_checkpoint(True)
waiting = ["airflow-task"]


def launch(offers: list[Any]) -> None:
    for offer in offers:
        if not waiting:
            offer.decline()
            continue
        name = waiting.pop()
        sizes = {"cpus": 0.1, "mem": 32}
        task = {
            "name": name,
            "task_id": {"value": name},
            "agent_id": offer.get_offer()["agent_id"],
            "resources": [{"name": key, "type": "SCALAR", "scalar": {"value": size}} for key, size in sizes.items()],
            "command": {"value": "true"},
        }
        offer.accept([task])


def report(update: dict[str, Any]) -> None:
    state = update["status"]["state"]
    if state not in ("TASK_STARTING", "TASK_RUNNING"):
        print(state, flush=True)
        # The client catches SystemExit, and would subscribe again.
        os._exit(0)


client.on(MesosClient.OFFERS, launch)
client.on(MesosClient.UPDATE, report)
client.register()
