"""Settings and credentials. These tests open no connection."""

import base64

import pytest

import headwater
from headwater import _credentials
from headwater._config import resolve

CONTEXTS = """
current: demo
contexts:
- {name: demo, endpoint: "localhost:1", namespace: no, login: {user: shop/billing, password_file: password}}
- {name: plain, endpoint: "localhost:2", namespace: null}
- {name: tunnel, kubernetes: {cluster: demo, namespace: headwater}}
- {name: internal, endpoint: "localhost:3", login: {secret_file: secret}}
"""


def basic(text):
    return "Basic " + base64.b64encode(text.encode()).decode()


@pytest.fixture
def secret(tmp_path):
    """A mounted Secret, with the symbolic links of Kubernetes."""
    for version in ("one", "two"):
        (tmp_path / version).mkdir()
        (tmp_path / version / "context.yaml").write_text(CONTEXTS)
        (tmp_path / version / "password").write_text(version)
    (tmp_path / "..data").symlink_to("one")
    for name in ("context.yaml", "password"):
        (tmp_path / name).symlink_to(f"..data/{name}")
    return tmp_path


@pytest.mark.parametrize(
    ("endpoint", "addresses"),
    [
        (None, ["localhost:7650"]),
        ("HTTP://broker.shop.svc/", ["broker.shop.svc:7650"]),
        (" 10.0.0.7:80 , ::1,[::1],http://[::1]:9000/", ["10.0.0.7:80", "[::1]:7650", "[::1]:7650", "[::1]:9000"]),
    ],
)
def test_an_endpoint_is_a_list_of_addresses_with_a_default_port(endpoint, addresses):
    assert resolve(endpoint, {}).addresses == addresses


@pytest.mark.parametrize(
    "endpoint",
    ["", "http://", "a:", "a:0", "a:99999", ":1", "me:hunter2@a:1", "a:1/path", "grpc://a", "a,", "https://a,http://b"],
)
def test_an_invalid_endpoint_is_rejected(endpoint):
    with pytest.raises(headwater.Error, match="INVALID_SETTING") as raised:
        resolve(endpoint, {})
    assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ({"user": "alice"}, "a login needs"),
        ({"password": "p"}, "a login needs"),
        ({"user": "alice", "password": "p", "token": "t"}, "a login needs"),
        ({"user": "a:b", "password": "p"}, "colon"),
        ({"client_key": "key"}, "needs client_cert"),
        ({"ca_file": __file__}, "ca_file .* PEM"),
        ({"client_cert": __file__}, "client_cert .* PEM"),
        ({"request_timeout": 0}, "request_timeout is 0"),
        ({"context": "tunnel"}, "unsupported `kubernetes`"),
        ({"context": "internal"}, "unsupported `secret_file`"),
        ({"context": "moon"}, "no context moon"),
    ],
)
@pytest.mark.usefixtures("secret")
def test_an_invalid_setting_is_named(options, problem):
    with pytest.raises(headwater.Error, match=problem):
        resolve(None if "context" in options else "localhost", options)


def test_an_unknown_option_is_rejected():
    with pytest.raises(TypeError, match="cafile"):
        resolve(None, {"cafile": "ca.crt"})


@pytest.mark.parametrize("text", ["[", "- a", "text", "contexts: [a]", "contexts: [{endpoint: a}]"])
def test_a_malformed_contexts_file_is_named(tmp_path, monkeypatch, text):
    (tmp_path / "other.yaml").write_text(text)
    monkeypatch.setenv("HEADWATER_CONTEXTS", str(tmp_path / "other.yaml"))
    with pytest.raises(headwater.Error, match=r"other\.yaml"):
        resolve(None, {})


def test_a_mounted_secret_configures_the_client_and_may_be_replaced(secret):
    config = resolve(None, {})
    assert (config.addresses, config.qualify("orders"), config.qualify("a/b")) == (["localhost:1"], "no/orders", "a/b")
    assert config.login.header() == basic("shop/billing:one")
    (secret / "..data").unlink()
    assert config.login.header(reread=True) == basic("shop/billing:one")
    (secret / "..data").symlink_to("two")
    assert config.login.header(reread=True) == basic("shop/billing:two")


@pytest.mark.usefixtures("secret")
def test_an_endpoint_replaces_the_whole_context(monkeypatch):
    config = resolve("localhost:8", {})
    assert (config.addresses, config.login, config.namespace) == (["localhost:8"], None, "")
    monkeypatch.setenv("HEADWATER_ENDPOINT", "localhost:9")
    config = resolve(None, {})
    assert (config.addresses, config.login, config.namespace) == (["localhost:9"], None, "")
    assert resolve(None, {"context": "plain"}).addresses == ["localhost:2"]


def test_arguments_override_the_environment_which_overrides_the_context(secret, monkeypatch):
    monkeypatch.setenv("HEADWATER_NAMESPACE", "lab")
    monkeypatch.setenv("HEADWATER_PASSWORD_FILE", str(secret / "two/password"))
    config = resolve(None, {})
    assert (config.namespace, config.login.header()) == ("lab", basic("shop/billing:two"))
    config = resolve(None, {"namespace": "bank", "token": lambda: "t"})
    assert (config.namespace, config.login.header()) == ("bank", "Bearer t")


@pytest.mark.usefixtures("secret")
def test_a_user_never_gets_the_password_of_another():
    with pytest.raises(headwater.Error, match="a login needs"):
        resolve(None, {"user": "alice"})


def test_credentials_need_tls_or_loopback():
    with pytest.raises(headwater.Error, match=r"broker\.invalid need TLS"):
        resolve("localhost,broker.invalid", {"token": "hunter2"})
    assert resolve("localhost,127.0.0.2,::1", {"token": "hunter2"}).login
    assert resolve("https://broker.invalid", {"token": "hunter2"}).tls
    assert "hunter2" not in repr(resolve("broker.invalid", {"token": "hunter2", "tls_terminated_elsewhere": True}))


@pytest.mark.parametrize("saved", [" pä ", " pä \n", "\ufeff pä \r\n\r\n"])
def test_a_password_file_loses_only_its_byte_order_mark_and_line_breaks(tmp_path, saved):
    (tmp_path / "password").write_bytes(saved.encode())
    assert _credentials.Login("a", tmp_path / "password").header() == basic("a: pä ")


@pytest.mark.parametrize(
    ("saved", "problem"),
    [(b"\n", "is empty"), (b"a\nb", "one line"), ("a".encode("utf-16"), "UTF-8"), (b"a" * 16_000, "15 KiB")],
    ids=["empty", "lines", "utf-16", "large"],
)
def test_an_unusable_password_file_is_rejected(tmp_path, saved, problem):
    (tmp_path / "password").write_bytes(saved)
    with pytest.raises(headwater.Error, match=problem):
        _credentials.Login("a", tmp_path / "password")


def test_a_file_is_reread_once_a_second(tmp_path, monkeypatch):
    token = tmp_path / "token"
    token.write_text("one")
    monkeypatch.setattr(_credentials, "monotonic", lambda: 0)
    login = _credentials.Login(None, token)
    token.write_text("two")
    assert login.header() == "Bearer one"
    monkeypatch.setattr(_credentials, "monotonic", lambda: 1)
    assert login.header() == "Bearer two"
