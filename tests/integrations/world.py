"""An installation of three nodes, and the servers at the other end of its integrations."""

import json
import os
import signal
from dataclasses import dataclass
from typing import Any

from installation import Installation
from targets import Kafka, Mosquitto, Nginx, Postgresql, Server
from waiting import wait_for


@dataclass
class World:
    dev: Installation
    nginx: Nginx
    postgresql: Postgresql
    kafka: Kafka
    mosquitto: Mosquitto

    @property
    def servers(self) -> list[Server]:
        return [self.nginx, self.postgresql, self.mosquitto, self.kafka]

    def pids(self) -> Any:
        """The worker's process id, and those of the nodes."""
        try:
            ready = json.loads(self.dev.ready_file.read_text())
        except FileNotFoundError:
            return None
        return [ready["worker_pid"], *ready["node_pids"]]

    def kill_process(self, index: int) -> None:
        """Returns when `tessera dev` has started it again."""
        pid = self.pids()[index]
        os.kill(pid, signal.SIGKILL)
        wait_for(True, lambda: pid not in (self.pids() or [pid]), "the process is restarted")

    def kill_servers(self) -> None:
        for server in self.servers:
            server.kill()

    def start_servers(self) -> None:
        for server in self.servers:
            server.start()
