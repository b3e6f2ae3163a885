"""The tier: versitygw, an S3 server, on a host of its own."""

import os
import secrets
import signal
import socket
import subprocess
from pathlib import Path

from .network import STORE, address, on_host
from .system import HarnessError, last_lines, wait_until

_PORT = 7070
_START_TIMEOUT_S = 60


class Store:
    def __init__(self, directory: Path, log_file: Path) -> None:
        self.url = f"s3://tier/chaos?region=us-east-1&endpoint=http://{address(STORE)}:{_PORT}"
        self.credentials_dir = directory / "credentials"
        self._buckets = directory / "buckets"
        self._log_file = log_file
        self._key_id, self._secret = "chaos", secrets.token_hex(16)
        self._process: subprocess.Popen[bytes] | None = None
        (self._buckets / "tier").mkdir(parents=True)
        self.credentials_dir.mkdir()
        (self.credentials_dir / "access_key_id").write_text(self._key_id)
        (self.credentials_dir / "secret_access_key").write_text(self._secret)
        self.heal()

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()
        self._process = None

    def pause(self) -> None:
        if self._process:
            self._process.send_signal(signal.SIGSTOP)

    def heal(self) -> None:
        """Resumes or starts the server."""
        if self._process:
            self._process.send_signal(signal.SIGCONT)
            return
        command = ["versitygw", "--quiet", "--port", f"{address(STORE)}:{_PORT}", "posix"]
        environment = {
            "PATH": os.environ["PATH"],
            "ROOT_ACCESS_KEY": self._key_id,
            "ROOT_SECRET_KEY": self._secret,
        }
        with self._log_file.open("a") as output:
            self._process = subprocess.Popen(
                [*on_host(STORE), *command, str(self._buckets)],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env=environment,
            )
        if not wait_until(_is_listening, _START_TIMEOUT_S):
            raise HarnessError(f"versitygw does not start: {last_lines(self._log_file)}")

    def object_count(self) -> int:
        return sum(path.is_file() for path in (self._buckets / "tier" / "chaos").rglob("*"))


def _is_listening() -> bool:
    with socket.socket() as connection:
        connection.settimeout(1)
        return connection.connect_ex((address(STORE), _PORT)) == 0
