"""Real servers as targets, each with TLS and a login. Their files are in the current folder.

Each server has named destinations: a path, a table, a Kafka topic or the first level of MQTT topics. The last level of a
message's topic is its number.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any

from waiting import wait_for

Json = dict[str, Any]
# The password of all servers. It must appear nowhere in the installation.
SECRET = "marked-secret-5f1c9e"
# All servers refuse larger messages.
MESSAGE_BYTES_MAX = 150_000
# Kafka closes the connection at a larger request, without a response.
KAFKA_REQUEST_BYTES_MAX = 900_000
# An address of the test's own network namespace that `tessera dev` does not allow.
FORBIDDEN_HOST, FORBIDDEN_PORT = "10.0.0.254", 9443
# A name in the certificate, whose address a proof changes.
CHANGING_NAME = "target.example.com"


def run(*command: str | Path, user: str | None = None) -> str:
    return subprocess.run(command, user=user, check=True, stdout=subprocess.PIPE, text=True).stdout


def make_certificate() -> None:
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -out cert.pem -keyout key.pem"
    names = f"subjectAltName=IP:127.0.0.1,DNS:{CHANGING_NAME}"
    run(*command.split(), "-addext", names, "-addext", "basicConstraints=CA:FALSE")
    shutil.chown("key.pem", "postgres")


def number_of(topic: str) -> int:
    return int(topic.rpartition("/")[2])


class Server(ABC):
    kind: str
    user: str | None = None

    def __init__(self, port: int) -> None:
        self.port = port
        self.folder = Path.cwd() / f"{self.kind}-{port}"
        self.folder.mkdir()
        self.log = self.folder.with_suffix(".log")
        self.command = self.set_up()
        self.start()

    def start(self) -> None:
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.command, user=self.user, stdout=log, stderr=log)
        wait_for(True, lambda: self.process.poll() is not None or self.is_ready(), f"{self.kind} starts")
        assert self.process.poll() is None, f"{self.kind} has ended"

    def kill(self) -> None:
        """Kills it and its children, without letting one of them see another end."""
        self.process.send_signal(signal.SIGSTOP)
        children = subprocess.run(["pgrep", "-P", str(self.process.pid)], stdout=subprocess.PIPE, text=True).stdout.split()
        for child in children:
            os.kill(int(child), signal.SIGKILL)
        self.process.kill()
        self.process.wait()
        wait_for([], lambda: [child for child in children if Path("/proc", child).exists()], f"children of {self.kind}")

    def is_ready(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def target(self, name: str, host: str = "127.0.0.1", port: int | None = None, secret: str = SECRET) -> Json:
        """The member `target` of an integration."""
        return {self.kind: self.settings(name, host, port or self.port, secret)}

    def create(self, name: str, integration: Json) -> None:
        """Creates a destination, if this kind of server needs that."""
        return

    @abstractmethod
    def set_up(self) -> list[str | Path]:
        """Writes its files, and returns its command."""

    @abstractmethod
    def settings(self, name: str, host: str, port: int, secret: str) -> Json: ...

    @abstractmethod
    def numbers(self, name: str) -> list[int]:
        """The numbers of all messages in a destination, in the order of their arrival."""


def login(secret: str) -> Json:
    return {"username": "customer", "password": secret, "ca_certificate": Path("cert.pem").read_text()}


class Nginx(Server):
    """Writes each body to a file before it responds. It has no TLS, because HTTP targets take no authority of their own."""

    kind = "http"

    def set_up(self) -> list[str | Path]:
        paths = "".join(f"{use}_temp_path {use};" for use in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(f"""
            daemon off; master_process off; user root; pid nginx.pid; events {{}}
            http {{
                {paths} access_log off; client_max_body_size {MESSAGE_BYTES_MAX};
                server {{
                    listen 127.0.0.1:{self.port};
                    if ($http_authorization != "Bearer {SECRET}") {{ return 401; }}
                    location = /done {{ return 204; }}
                    location = /missing {{ return 404; }}
                    location = /redirect {{ return 307 http://{FORBIDDEN_HOST}:{FORBIDDEN_PORT}/; }}
                    location / {{
                        client_body_in_file_only on; proxy_pass_request_body off; proxy_set_header Content-Length "";
                        rewrite ^ /done break; proxy_pass http://127.0.0.1:{self.port};
                    }}
                }}
            }}""")
        return ["nginx", "-e", "stderr", "-p", self.folder, "-c", "nginx.conf"]

    def settings(self, name: str, host: str, port: int, secret: str) -> Json:
        scheme = "http" if host == "127.0.0.1" else "https"
        return {"url": f"{scheme}://{host}:{port}/{name}", "headers": {"Authorization": f"Bearer {secret}"}}

    def numbers(self, name: str) -> list[int]:
        topics: list[str] = []
        for body in sorted((self.folder / "client_body").iterdir(), key=lambda body: (body.stat().st_mtime_ns, body.name)):
            # A kill leaves half a body.
            with contextlib.suppress(json.JSONDecodeError):
                topics += [message["topic"] for message in json.loads(body.read_bytes())["messages"]]
        return [number_of(topic) for topic in topics if topic.startswith(f"{name}/")]


class Postgresql(Server):
    kind = "postgresql"
    user = "postgres"

    def set_up(self) -> list[str | Path]:
        programs = max(Path("/usr/lib/postgresql").iterdir()) / "bin"
        shutil.chown(self.folder, "postgres")
        Path("password").write_text(SECRET)
        options = "--no-sync -E UTF8 --locale=C -U customer --pwfile=password --auth-local=trust --auth-host=scram-sha-256"
        run(programs / "initdb", *options.split(), self.folder, user=self.user)
        tls = ["--ssl=on", "--ssl_cert_file=../cert.pem", "--ssl_key_file=../key.pem"]
        return [programs / "postgres", "-D", self.folder, "-k", self.folder, "-h", "127.0.0.1", "-p", str(self.port), *tls]

    def is_ready(self) -> bool:
        return subprocess.run(["pg_isready", "-q", "-d", self.connection()]).returncode == 0

    def connection(self) -> str:
        return f"host={self.folder} port={self.port} user=customer dbname=postgres"

    def sql(self, statement: str) -> str:
        return run("psql", "-Atc", statement, self.connection()).strip()

    def settings(self, name: str, host: str, port: int, secret: str) -> Json:
        return {"host": host, "port": port, "database": "postgres", "table": name, **login(secret)}

    def create(self, name: str, integration: Json) -> None:
        additions = f"add arrival bigserial, add check (length(payload) <= {MESSAGE_BYTES_MAX})"
        self.sql(f"{integration['create_table_sql']}; alter table {name} {additions}")

    def count(self, name: str) -> int:
        return int(self.sql(f"select count(*) from {name}"))

    def numbers(self, name: str) -> list[int]:
        return [number_of(topic) for topic in self.sql(f"select topic from {name} order by arrival").split()]


class Kafka(Server):
    """Its topics have one partition, so that all their records have an order. The next four ports are its too."""

    kind = "kafka"

    def set_up(self) -> list[str | Path]:
        own, self.plain, misleading, controller, mutual = (f"127.0.0.1:{self.port + index}" for index in range(5))
        # This listener advertises the forbidden address.
        self.misleading_port = self.port + 2
        self.mutual_port = self.port + 4
        (self.folder / "store.pem").write_text(Path("key.pem").read_text() + Path("cert.pem").read_text())
        module = "scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;"
        properties = self.folder / "server.properties"
        properties.write_text(f"""
            process.roles=broker,controller
            node.id=1
            log.dirs={self.folder}/data
            listeners=OWN://{own},PLAINTEXT://{self.plain},MISLEADING://{misleading},CONTROLLER://{controller},MUTUAL://{mutual}
            advertised.listeners=OWN://{own},PLAINTEXT://{self.plain},MISLEADING://{FORBIDDEN_HOST}:{FORBIDDEN_PORT},MUTUAL://{mutual}
            listener.security.protocol.map=OWN:SASL_SSL,PLAINTEXT:PLAINTEXT,MISLEADING:SASL_SSL,CONTROLLER:PLAINTEXT,MUTUAL:SSL
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@{controller}
            sasl.enabled.mechanisms=SCRAM-SHA-512
            listener.name.own.{module}
            listener.name.misleading.{module}
            ssl.keystore.type=PEM
            ssl.keystore.location={self.folder}/store.pem
            ssl.truststore.type=PEM
            ssl.truststore.location={Path.cwd()}/cert.pem
            listener.name.mutual.ssl.client.auth=required
            socket.request.max.bytes={KAFKA_REQUEST_BYTES_MAX}
            message.max.bytes={MESSAGE_BYTES_MAX}
            """)
        self.java = java = [
            "java",
            "-Xmx512m",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            f"{os.environ['KAFKA_JARS']}/*",
        ]
        user = f"SCRAM-SHA-512=[name=customer,password={SECRET}]"
        run(*java, "kafka.tools.StorageTool", "format", "-t", "dGVzc2VyYS10ZXN0LTAwMA", "-c", properties, "--add-scram", user)
        return [*java, "kafka.Kafka", properties]

    def settings(self, name: str, host: str, port: int, secret: str) -> Json:
        return {"brokers": [f"{host}:{port}"], "topic": name, "sasl_mechanism": "scram_sha_512", **login(secret)}

    def create(self, name: str, integration: Json) -> None:
        wait_for(True, lambda: "leader 1" in run("kcat", "-b", self.plain, "-m", "60", "-L", "-t", name), f"the topic {name}")

    def set_quota(self, bytes_per_second: int | None) -> None:
        """Limits the client ID of the workers."""
        change = (
            f"--add-config=producer_byte_rate={bytes_per_second}" if bytes_per_second else "--delete-config=producer_byte_rate"
        )
        run(
            *self.java,
            "org.apache.kafka.tools.ConfigCommand",
            "--bootstrap-server",
            self.plain,
            "--alter",
            "--client=tessera",
            change,
        )

    def numbers(self, name: str) -> list[int]:
        return [number_of(key) for key in run("kcat", "-b", self.plain, "-m", "60", "-Ceq", "-t", name, "-f", "%k ").split()]

    def keys_and_headers(self, name: str) -> list[tuple[str, list[str]]]:
        lines = run("kcat", "-b", self.plain, "-m", "60", "-Ceq", "-t", name, "-f", "%k,%h\n").splitlines()
        return [(key, headers) for key, *headers in (line.split(",") for line in lines)]


class Mosquitto(Server):
    """It keeps messages in memory, but logs each one before its PUBACK. So its log tells what it took before a kill."""

    kind = "mqtt"

    def __init__(self, port: int, *options: str) -> None:
        """The options follow the listener with TLS."""
        self.options = options
        super().__init__(port)

    def set_up(self) -> list[str | Path]:
        run("mosquitto_passwd", "-b", "-c", self.folder / "passwords", "customer", SECRET)
        lines = ["user root", "log_type all", f"password_file {self.folder}/passwords", "max_queued_messages 100000"]
        lines += [f"message_size_limit {MESSAGE_BYTES_MAX}", f"listener {self.port + 1} 127.0.0.1"]
        lines += [f"listener {self.port} 127.0.0.1", "certfile cert.pem", "keyfile key.pem", *self.options]
        self.plain_port = self.port + 1
        (self.folder / "mosquitto.conf").write_text("\n".join(lines) + "\n")
        return ["mosquitto", "-c", self.folder / "mosquitto.conf"]

    def settings(self, name: str, host: str, port: int, secret: str) -> Json:
        return {"url": f"mqtts://{host}:{port}", **login(secret)}

    def numbers(self, name: str) -> list[int]:
        return [int(number) for number in re.findall(rf"Received PUBLISH .* '{name}/(\d+)'", self.log.read_text())]
