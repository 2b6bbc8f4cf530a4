"""Configuration of the network: switches, links and latencies."""

from typing import Annotated, Literal

from pydantic import Field, field_validator

from feitian_sim.hardware.power.models import PowerLine
from feitian_sim.kernel import Bandwidth, Duration, StrictModel
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery


class NetLatency(StrictModel):
    """Latencies of a message, or of the first byte of a bulk transfer, without its transmission time."""

    nic: Annotated[Duration, Acts.COST] = Field(
        default="5us",
        validate_default=True,
        description="Machine to its switch or back, one way; default 5us. Source: kernel bypass is 1-2 us, kernel TCP "
        "10-20 us (Kalia et al., NSDI 2019); the latency of published simulator comparisons.",
    )
    rack: Annotated[Duration, Acts.COST] = Field(
        default="10us",
        validate_default=True,
        description="Between switches, one way, each hop; default 10us. Source: store-and-forward of a full frame "
        "at 10 Gbit/s plus a loaded switch's buffer (Guo et al., SIGCOMM 2015: 250 us round trip at most).",
    )
    local: Annotated[Duration, Acts.COST] = Field(
        default="2us",
        validate_default=True,
        description="Between two processes of one machine; default 2us. Source: loopback without the wire.",
    )
    jitter: Annotated[Duration, Acts.COST] = Field(
        default="2us",
        validate_default=True,
        description="Largest random addition, uniform, per message; default 2us. Source: a tenth of a cross-rack way.",
    )


class ZonePair(StrictModel):
    """The latency between two particular zones, such as a distant site and a near one."""

    between: tuple[str, ...] = Field(
        min_length=2, max_length=2, description="The two zones (names); no default. Source: set by the experiment."
    )
    latency: Annotated[Duration, Acts.COST, Recovery.WAITS] = Field(
        description="Replaces cluster.zones.latency for them, one way, in time units; no default. Source: half of the "
        "round trip that ping measures."
    )


class ZonesConfig(StrictModel):
    """Availability zones: groups of racks that can fail or be cut off together. A number is short for ``count``."""

    count: int | None = Field(
        default=None,
        ge=1,
        description="Zones (count), called z0, z1, ..., each with an equal share of consecutive racks; default: those "
        "that machine_list names. Source: set by the experiment.",
    )
    latency: Annotated[Duration, Acts.COST, Basis.MEASURED] = Field(
        default="350us",
        validate_default=True,
        description="Added between two zones, one way, in time units; default 350us. Source: IBM Cloud's network latency "
        "tables (August 2026), taken as round trips: the median is 0.76 ms between the zones of a region (0.13 to 2.16), "
        "and 0.10 ms within a zone.",
    )
    pairs: tuple[ZonePair, ...] = Field(
        default=(),
        description="Pairs of zones with another latency (no unit); default none. Source: set by the experiment.",
        examples=[[{"between": ["z0", "z1"], "latency": "5ms"}]],
    )
    bandwidth: Bandwidth | None = Field(
        default=None,
        gt=0,
        description="The link from each zone to all others, each way, in bandwidth units; default none: the sum of the "
        "zone's NICs. Source: the neutral choice, under which it limits nothing.",
    )
    transfer_gb_usd: float = Field(
        default=0.02,
        ge=0,
        description="Price of a gigabyte (10^9 bytes) from one zone to another (US dollars); default 0.02. Source: "
        "Amazon EC2's list price of 2024, 0.01 out of one zone plus 0.01 into the other; state yours.",
    )


class _Network(StrictModel):
    latency: NetLatency = Field(
        default_factory=NetLatency, description="Latencies (no unit); default: see each key. Source: see each key."
    )
    rate_delay: Duration = Field(
        default="0s",
        validate_default=True,
        description="Delay after which flows take what others leave, or give way to those that start, all at one time; "
        "default 0s, at once, as in SimGrid. A flow ends at most this much later for each change that it meets; where "
        "thousands of flows run, 10ms saves most of the time for solving. Source: TCP needs some round trips to change "
        "its rate.",
    )
    stall_timeout: Annotated[Duration, Acts.DELAY, Recovery.WAITS_IF_RAISED] = Field(
        default="6s",
        validate_default=True,
        gt=0,
        description="Time without progress after which a bulk transfer fails; default 6s. Source: as kuafu.keepalive; "
        "a TCP user timeout of a data centre (HDFS dfs.datanode.socket.write.timeout is longer, 8 min).",
    )
    switch_watts: PowerLine = Field(
        default=(184, 195),
        description="Power of a switch, [idle, full]: without traffic and with all links full (watts); default "
        "[184, 195]. Source: Heller et al., ElasticTree, NSDI 2010, table 1: a switch with 48 ports in use.",
    )


class TreeNetwork(_Network):
    """Tree network: top-of-rack switches on one core, as in GFS- and Fuxi-era clusters."""

    kind: Literal["tree"] = Field(default="tree", description="A two-level tree.")
    oversubscription: Annotated[float, Acts.COST] = Field(
        default=1.0,
        gt=0,
        description="Sum of a rack's NIC bandwidths over its uplink (ratio); default 1. Source: the neutral choice; "
        "2.5 to 10 are common (Barroso et al., The Datacenter as a Computer).",
    )
    uplink: Bandwidth | None = Field(
        default=None,
        gt=0,
        description="A rack's uplink, each way, in bandwidth units; default: from oversubscription. Source: as given.",
    )
    core: Bandwidth | None = Field(
        default=None,
        gt=0,
        description="Total capacity of the core, in bandwidth units; default: it never limits. Source: as given.",
    )


class FatTreeNetwork(_Network):
    """k-ary fat tree (Al-Fares et al., SIGCOMM 2008): racks are edge switches, paths are chosen per flow (ECMP)."""

    kind: Literal["fat-tree"] = Field(description="A three-level fat tree.")
    k: int | None = Field(
        default=None,
        ge=2,
        description="Ports of a switch (count, even); default: the smallest that fits racks and machines. Source: "
        "Al-Fares et al.: k pods of k/2 edge switches with k/2 machines each, (k/2)^2 cores.",
    )
    link: Bandwidth | None = Field(
        default=None,
        gt=0,
        description="Each link between switches, in bandwidth units; default: as a machine's NIC. Source: Al-Fares.",
    )

    @field_validator("k")
    @classmethod
    def _check_k_is_even(cls, value: int | None) -> int | None:
        if value is not None and value % 2:
            raise ValueError(f"k must be even in a fat tree; found {value}")
        return value
