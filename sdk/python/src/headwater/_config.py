"""Client settings. They come from the arguments, the environment, and a context (an entry of the contexts file)."""

import os
import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import IPv6Address, ip_address
from pathlib import Path
from typing import Any, TypedDict

from headwater._contexts import load_context
from headwater._credentials import Login, Tls
from headwater._errors import invalid_setting, require_positive
from headwater._tracing import Tracing

_PORT_DEFAULT = 7650
_ADDRESS = re.compile(r"(?:(https?)://)?(\[[0-9a-f:.]+\]|[\w.-]+)(?::([0-9]{1,5}))?/*", re.IGNORECASE)
_VARIABLES = ("endpoint", "context", "namespace", "ca_file", "user", "password_file", "token_file")
_LOGIN_KEYS = {"user", "password", "password_file", "token", "token_file", "client_cert", "client_key"}


class ClientOptions(TypedDict, total=False):
    """The keyword arguments of `Client`. They override the environment, which overrides the context."""

    context: str | None
    """The name of a context in the contexts file. With an `endpoint`, the context is ignored, even its CA and login."""
    namespace: str | None
    """The namespace of topics and groups without `/` in their name."""
    rack: str | None
    """The client's rack or zone. The client switches to a broker there. Default: `HEADWATER_CLIENT_RACK`."""
    ca_file: str | os.PathLike[str] | None
    """A PEM file with the CAs to trust. It turns TLS on. Without it, an `https://` endpoint uses the system's CAs."""
    client_cert: str | os.PathLike[str] | None
    client_key: str | os.PathLike[str] | None
    """Defaults to the file of `client_cert`."""
    user: str | None
    password: str | Callable[[], str] | None
    password_file: str | os.PathLike[str] | None
    token: str | Callable[[], str] | None
    """If `token` or `password` is a function, the client calls it before every attempt. It must not block."""
    token_file: str | os.PathLike[str] | None
    tls_terminated_elsewhere: bool
    """Allows sending credentials to other machines without TLS. Set it if a service mesh encrypts the traffic."""
    request_timeout: float
    """The timeout of one attempt in seconds. Time that the broker may wait for records is added. Default: 10."""
    retry_timeout: float
    """The seconds after which a call is no longer retried. Default: 120."""
    opentelemetry: bool
    """Carries the trace context from `send` to handlers, in headers. It needs the package `opentelemetry-api`."""


@dataclass(frozen=True)
class Config:
    addresses: list[str]
    namespace: str
    tls: Tls | None
    login: Login | None
    rack: str
    is_loopback_only: bool
    request_timeout: float
    retry_timeout: float
    tracing: Tracing | None

    def allows(self, address: str) -> bool:
        """Whether the client may connect to `address`. Credentials without encryption go only to loopback addresses."""
        return not self.is_loopback_only or _is_loopback(address.rpartition(":")[0])

    def qualify(self, topic: str) -> str:
        return f"{self.namespace}/{topic}" if self.namespace and "/" not in topic else topic

    def split_group(self, group: str) -> tuple[str, str]:
        """Returns the namespace and the name of a group or a queue."""
        namespace, slash, name = group.partition("/")
        return (namespace, name) if slash else (self.namespace, group)


def resolve(endpoint: str | None, options: ClientOptions) -> Config:
    if unknown := options.keys() - ClientOptions.__annotations__.keys():
        raise TypeError(f"Client() got an unexpected keyword argument {min(unknown)!r}")
    arguments = {key: value for key, value in {"endpoint": endpoint, **options}.items() if value is not None}
    environment = {key: value for key in _VARIABLES if (value := os.environ.get(f"HEADWATER_{key.upper()}"))}
    selection: dict[str, Any] = arguments if arguments.keys() & {"endpoint", "context"} else environment
    settings = _override(environment, arguments)
    if "endpoint" not in selection:
        settings.pop("endpoint", None)
        settings = _override(load_context(selection.get("context")), settings)

    schemes, hosts, ports = zip(*map(_parse_address, settings.get("endpoint", "localhost").split(",")), strict=True)
    tls, login = _tls(settings, schemes), _login(settings)
    remote = [host for host in hosts if not _is_loopback(host)]
    is_loopback_only = bool(login) and not (tls or settings.get("tls_terminated_elsewhere"))
    if is_loopback_only and remote:
        raise invalid_setting(
            f"credentials for {remote[0]} need TLS; set ca_file, write https://, or set tls_terminated_elsewhere"
        )
    timeouts = {
        "request_timeout": options.get("request_timeout", 10),
        "retry_timeout": options.get("retry_timeout", 120),
    }
    require_positive(**timeouts)
    rack = settings.get("rack", os.environ.get("HEADWATER_CLIENT_RACK", ""))
    if not re.fullmatch("[ -~]{0,255}", rack):
        raise invalid_setting("rack must be at most 255 printable ASCII characters")
    addresses = [f"{host}:{port}" for host, port in zip(hosts, ports, strict=True)]
    tracing = Tracing() if settings.get("opentelemetry") else None
    namespace = settings.get("namespace", "")
    return Config(addresses, namespace, tls, login, rack, is_loopback_only, tracing=tracing, **timeouts)


def _override(lower: dict[str, Any], upper: dict[str, Any]) -> dict[str, Any]:
    """Merges two sets of settings, of which `upper` takes precedence.

    If `upper` has any login setting, the login of `lower` is dropped. But if one side has the user and the other the
    password, the two are combined, unless the sides name different users.
    """
    dropped = set(_LOGIN_KEYS) if upper.keys() & _LOGIN_KEYS else set()
    is_other_user = "user" in lower and "user" in upper and lower["user"] != upper["user"]
    if upper.keys() & {"user", "password", "password_file"} and not is_other_user:
        dropped -= {"user"} if "password" in upper else {"user", "password_file"}
    return {key: value for key, value in lower.items() if key not in dropped} | upper


def _parse_address(text: str) -> tuple[str, str, int]:
    scheme, separator, address = text.strip().rpartition("://")
    with suppress(ValueError):
        address = f"[{IPv6Address(address.rstrip('/'))}]"
    match = _ADDRESS.fullmatch(scheme + separator + address)
    if not match or not 0 < (port := int(match[3] or _PORT_DEFAULT)) < 1 << 16:
        shown = re.sub(".*@", "...@", text)  # A URL may hold a password.
        raise invalid_setting(f"the endpoint {shown!r} must be [http[s]://]host[:port], with a port from 1 to 65535")
    return scheme.lower(), match[2], port


def _is_loopback(host: str) -> bool:
    try:
        return ip_address(host.strip("[]")).is_loopback
    except ValueError:
        return host.lower() == "localhost"


def _tls(settings: dict[str, Any], schemes: tuple[str, ...]) -> Tls | None:
    ca, cert, key = (_path(settings.get(name)) for name in ("ca_file", "client_cert", "client_key"))
    if key and not cert:
        raise invalid_setting("client_key needs client_cert")
    if not (ca or cert or "https" in schemes):
        return None
    if "http" in schemes:
        raise invalid_setting(
            "an address has the scheme http, but a certificate or another address needs TLS; write https"
        )
    return Tls(ca, cert, key)


def _login(settings: dict[str, Any]) -> Login | None:
    user = settings.get("user")
    sources = [key for key in ("password", "password_file", "token", "token_file") if key in settings]
    if not (user or sources):
        return None
    if len(sources) != 1 or bool(user) != sources[0].startswith("password"):
        raise invalid_setting("a login needs either a user with one of password and password_file, or one token")
    source = settings[sources[0]]
    return Login(user, Path(source).absolute() if sources[0].endswith("_file") else source)


def _path(value: str | os.PathLike[str] | None) -> Path | None:
    return Path(value).absolute() if value else None
