"""A bridge with one network namespace for each host, and packet filters between the hosts.

A host is a number, the last byte of its address. Brokers are the hosts 1 to N.
"""

from collections.abc import Iterable

from .system import execute

# The namespace of the test itself.
CLIENTS = 100
STORE = 200

GRPC_PORT = 7650
INTERNAL_PORT = 7651
KAFKA_PORT = 9092


def address(host: int) -> str:
    return f"10.77.0.{host}"


def endpoints(hosts: Iterable[int], port: int) -> str:
    return ",".join(f"{address(host)}:{port}" for host in hosts)


def on_host(host: int) -> list[str]:
    """Returns the prefix that runs a command in the host's network namespace."""
    return [] if host == CLIENTS else ["nsenter", f"--net=/run/netns/host{host}"]


class Network:
    def __init__(self, brokers: Iterable[int]) -> None:
        self._filtered: set[int] = set()
        execute("ip", "link", "set", "lo", "up")
        execute("ip", "link", "add", "br0", "type", "bridge")
        execute("ip", "address", "add", f"{address(CLIENTS)}/24", "dev", "br0")
        execute("ip", "link", "set", "br0", "up")
        for host in (*brokers, STORE):
            _add_host(host)

    def drop(self, source: int, destination: int, match: str = "", action: str = "drop") -> None:
        """Filters one direction. `match` and `action` are in the syntax of nftables."""
        self._filtered.add(destination)
        _nft(destination, f"add rule inet chaos faults ip saddr {address(source)} {match} {action}")

    def partition(
        self, host: int, others: Iterable[int], match: str = "", action: str = "drop"
    ) -> None:
        """Filters both directions between a host and each of the others."""
        for other in others:
            self.drop(host, other, match, action)
            self.drop(other, host, match, action)

    def heal(self) -> None:
        while self._filtered:
            _nft(self._filtered.pop(), "flush chain inet chaos faults")


def _add_host(host: int) -> None:
    namespace, link = f"host{host}", f"veth{host}"
    execute("ip", "netns", "add", namespace)
    execute("ip", "link", "add", link, "type", "veth", "peer", "name", "eth0", "netns", namespace)
    execute("ip", "link", "set", link, "master", "br0", "up")
    execute(*on_host(host), "ip", "address", "add", f"{address(host)}/24", "dev", "eth0")
    execute(*on_host(host), "ip", "link", "set", "eth0", "up")
    execute(*on_host(host), "ip", "link", "set", "lo", "up")
    # The last rule keeps a client on a broker's host from reaching any other broker.
    _nft(
        host,
        f"""add table inet chaos
        add chain inet chaos faults {{ type filter hook input priority 0; }}
        add chain inet chaos firewall {{ type filter hook input priority 1; }}
        add rule inet chaos firewall iifname eth0 ip saddr != {address(CLIENTS)} \
            tcp dport {{ {GRPC_PORT}, {KAFKA_PORT} }} drop""",
    )


def _nft(host: int, commands: str) -> None:
    execute(*on_host(host), "nft", commands)
