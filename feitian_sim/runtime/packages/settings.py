"""The settings that a subsystem gives to its package caches."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.hardware.network.config import TreeNetwork
from feitian_sim.kuafu import Need
from feitian_sim.runtime.packages.config import SpreadConfig, UnpackConfig


@dataclass(frozen=True, slots=True)
class PackageFacts:
    """The classes of the facts that a subsystem publishes about its packages, each with its fields."""

    #: A package has arrived: machine, package, size_bytes, peers_bytes (from other machines), took_ns.
    fetched: type[Any]
    #: A piece is on a disk: machine, disk, package, piece.
    stored: type[Any]
    #: A package has been unpacked: machine, disk, package, pieces.
    unpacked: type[Any]
    #: A machine starts to send a piece to another: machine, package, piece.
    handed_on: type[Any]


@dataclass(frozen=True, slots=True)
class CacheSettings:
    """Settings of the package caches of a subsystem. Each cache belongs to one process of its machine.

    ``address_of`` maps a machine name to the address of that process. ``need`` is the permission required for messages
    between these processes.
    """

    spread: SpreadConfig
    unpack: UnpackConfig
    address_of: Callable[[str], str]
    need: Need
    facts: PackageFacts
    #: Deadline of a call.
    call_ns: int
    #: Delay before a retry.
    retry_ns: int
    #: Timeout after which a tracker considers a download without messages abandoned.
    timeout_ns: int
    #: A package counts as missing if the source still does not have it after this time.
    missing_ns: int
    #: A tracker answers a waiting call this long before its deadline.
    margin_ns: int
    #: Pieces of a package that the machines of a rack fetch from other racks at a time; None: any number
    #: (:func:`count_full_speed_imports`).
    imports: int | None = None

    def count_pieces(self, size_bytes: int) -> int:
        """Return the number of blocks in a package of ``size_bytes``."""
        return -(-size_bytes // self.spread.piece)


def count_full_speed_imports(cluster: ClusterConfig) -> int | None:
    """The number of machines of a rack that can receive from other racks at full speed; None if all can."""
    network, machines = cluster.network, cluster.max_rack_size
    if not isinstance(network, TreeNetwork):
        return None
    if network.uplink is not None:
        at_full_speed = network.uplink // cluster.fastest_nic_bps
    else:
        at_full_speed = int(machines / network.oversubscription)
    return max(1, at_full_speed) if at_full_speed < machines else None
