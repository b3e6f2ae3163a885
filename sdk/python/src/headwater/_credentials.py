"""Passwords, tokens and certificates, whose files may be replaced while the client runs."""

import base64
import ssl
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from time import monotonic

import grpc

from headwater._errors import Error, invalid_setting

_REREAD_AFTER = 1.0
_FILE_BYTES_MAX = 15 << 10


class Login:
    """The client's credentials. With a `user`, `source` provides a password. Without one, it provides a token."""

    def __init__(self, user: str | None, source: str | Path | Callable[[], str]) -> None:
        if user and ":" in user:
            raise invalid_setting("the name of a user with a password must have no colon")
        self._user = user
        self._source = source
        self._last_read = _read_secret(source) if isinstance(source, Path) else ""
        self._read_at = monotonic()

    def header(self, *, reread: bool = False) -> str:
        """Returns the value of `authorization`."""
        secret = self._secret(reread)
        if self._user:
            return "Basic " + base64.b64encode(f"{self._user}:{secret}".encode()).decode()
        token = secret.strip()
        if not (token and token.isascii() and token.isprintable()):
            raise invalid_setting("a token must consist of visible ASCII characters")
        return f"Bearer {token}"

    def _secret(self, reread: bool) -> str:
        if not isinstance(self._source, Path):
            return self._source if isinstance(self._source, str) else self._source()
        if reread or monotonic() - self._read_at >= _REREAD_AFTER:
            self._read_at = monotonic()
            with suppress(Error):  # The file is being replaced.
                self._last_read = _read_secret(self._source)
        return self._last_read


class Tls:
    """The CAs to trust, and an optional client certificate."""

    def __init__(self, ca_file: Path | None, cert_file: Path | None, key_file: Path | None) -> None:
        # By default gRPC trusts its own bundle of CAs, not the system's.
        system_file = ssl.get_default_verify_paths().cafile
        self._ca_file = ca_file or (Path(system_file) if system_file else None)
        self._cert_file = cert_file
        self._key_file = key_file or cert_file
        self._last_read = self._read()

    def credentials(self) -> grpc.ChannelCredentials:
        with suppress(Error):  # A file is being replaced.
            self._last_read = self._read()
        return self._last_read

    def _read(self) -> grpc.ChannelCredentials:
        # gRPC reports an invalid file only as a failed connection, which the client would keep retrying. So check the
        # files with `ssl` first.
        validator = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        roots = key = chain = None
        try:
            if self._ca_file:
                subject = f"ca_file {self._ca_file}"
                validator.load_verify_locations(self._ca_file)
                roots = self._ca_file.read_bytes()
            if self._cert_file and self._key_file:
                subject = f"client_cert {self._cert_file} with client_key {self._key_file}"
                validator.load_cert_chain(self._cert_file, self._key_file, password="")
                key, chain = self._key_file.read_bytes(), self._cert_file.read_bytes()
        except OSError as error:
            raise invalid_setting(f"{subject} must be readable, unencrypted PEM: {error}") from None
        return grpc.ssl_channel_credentials(roots, key, chain)


def _read_secret(path: Path) -> str:
    try:
        with path.open("rb") as file:
            data = file.read(_FILE_BYTES_MAX + 1)
    except OSError as error:
        raise invalid_setting(f"{path}: {error.strerror}") from None
    if len(data) > _FILE_BYTES_MAX:
        raise invalid_setting(f"{path}: is larger than 15 KiB")
    # Strict decoding could raise a `UnicodeDecodeError`, which would contain the secret.
    text = data.decode(errors="replace")
    if text.encode() != data:
        raise invalid_setting(f"{path}: is not UTF-8; save it as that")
    secret = text.lstrip("\ufeff").rstrip("\r\n")
    if not secret:
        raise invalid_setting(f"{path}: is empty")
    if "\n" in secret or "\0" in secret:
        raise invalid_setting(f"{path}: must hold one line of text")
    return secret
