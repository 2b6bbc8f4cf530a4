"""Disk models: the parameters of a disk, and the models that a scenario can name."""

from collections.abc import Mapping, Sequence
from functools import cache
from itertools import pairwise
from math import ceil
from typing import Annotated, Any, Literal

from pydantic import Field, WithJsonSchema, field_validator, model_validator

from feitian_sim.hardware.disk.timing import HDD_PERCENTILES, MAX_DEPTH, SSD_PERCENTILES, Percentiles, tabulate_factors
from feitian_sim.hardware.power.models import PowerLine
from feitian_sim.kernel import SECOND, Bandwidth, Duration, Size, StrictModel
from feitian_sim.kernel.portable_math import log, power
from feitian_sim.kernel.settings.marks import Acts, Basis
from feitian_sim.kernel.settings.merge import PRESET
from feitian_sim.kernel.settings.presets import declare_preset, expand_preset
from feitian_sim.kernel.units import convert_to_bytes_per_s

_HDD_QUEUE_GAIN, _SSD_QUEUE_GAIN = 1.82, 8.0
_HDD_REORDERING, _SSD_REORDERING = 0.72, 0.38
#: A disk that seeks for less is an SSD, in nanoseconds.
_MAX_SSD_SEEK_NS = 1_000_000
_Gain = Annotated[float, Field(ge=1, le=1024)]
#: Draft 7 of JSON Schema, which editors support, has no ``prefixItems`` for tuples.
_PAIRS = WithJsonSchema(
    {"type": "array", "items": {"type": "array", "items": {"type": "number"}, "minItems": 2, "maxItems": 2}}
)
DiskPreset = Literal[
    "hdd-2tb",
    "hdd-4tb",
    "hdd-12tb",
    "hdd-20tb",
    "hdd-80gb-5400rpm",
    "ssd-1tb",
    "nvme-8tb",
    "cloud-ssd-1tb",
    "hdd-constant",
    "ssd-constant",
]


@cache
def _interpolate_gain(gains: tuple[tuple[int, float], ...], depth: int) -> float:
    for (low, low_gain), (high, high_gain) in pairwise(((1, 1.0), *gains)):
        if depth < high:
            return low_gain * power(high_gain / low_gain, log(depth / low) / log(high / low))
    return gains[-1][1]


class DiskConfig(StrictModel):
    """Parameters of a disk model."""

    preset: DiskPreset | None = declare_preset()
    capacity: Size = Field(
        default="2TB",
        validate_default=True,
        gt=0,
        description="Usable bytes, in size units; default 2TB. Source: preset hdd-2tb.",
    )
    read_bandwidth: Annotated[Bandwidth, Basis.MEASURED] = Field(
        default="150MB/s",
        validate_default=True,
        gt=0,
        description="Sequential reading, in bandwidth units; default 150MB/s. Source: preset hdd-2tb.",
    )
    write_bandwidth: Annotated[Bandwidth, Basis.MEASURED] = Field(
        default="150MB/s",
        validate_default=True,
        gt=0,
        description="Sequential writing, in bandwidth units; default 150MB/s. Source: preset hdd-2tb.",
    )
    seek: Annotated[Duration, Acts.COST, Basis.MEASURED] = Field(
        default="12.7ms",
        validate_default=True,
        description="Mean time to reach the data of a read or write at queue depth 1 (on a hard disk the mean seek and "
        "half a rotation), in time units; default 12.7ms. Source: preset hdd-2tb.",
    )
    seek_percentiles: Annotated[Percentiles, _PAIRS] | None = Field(
        default=None,
        description="Distribution of that time, as pairs of a percentile and a value (no unit: the values are scaled to "
        "the mean seek); default: p99 is 1.66 times the mean if half_duplex, else 2.4 times. Source: seek and rotation "
        "(Ruemmler and Wilkes, IEEE Computer 1994); fio on a SATA SSD (louwrentius/fio-plot).",
        examples=[[[0, 60], [50, 80], [99, 150], [99.9, 400], [100, 3000]]],
    )
    queue_gain: Annotated[
        _Gain | Annotated[tuple[tuple[Annotated[int, Field(ge=2, le=4096)], _Gain], ...], _PAIRS] | None, Acts.CAPACITY
    ] = Field(
        default=None,
        description="Accesses a second with a deep queue over those at depth 1 (ratio). A hard disk reorders requests "
        "and reaches it at depth 32; a solid-state disk serves that many in parallel. Or pairs of a depth and its "
        "gain; default 1.82 if half_duplex, else 8. Source: fio on a 7,200 rpm disk, 72 and 131 IOPS "
        "(louwrentius/fio-plot); 8 channels of a SATA SSD.",
    )
    reordering: float | None = Field(
        default=None,
        ge=0,
        le=1,
        description="How far small reads overtake each other at depth 32, from 0 (order of arrival) to 1 (random order); "
        "p99 is then about 1 + 3.6 x this times the mean (ratio); default 0.72 if half_duplex, else 0.38. Source: the "
        "same hard disk, p99 877 ms and mean 244 ms; own assumption that an SSD keeps the tail of depth 1.",
    )
    constant_time: bool = Field(
        default=False,
        description="For comparisons with formulas: every access takes the mean time, in order of arrival, and parallel "
        "streams cost no seeks (no unit); default false. Source: set by the experiment.",
    )
    half_duplex: bool = Field(
        default=True,
        description="Whether reads and writes share one head (no unit); default true. Source: a hard disk has one "
        "set of heads on one arm; a solid-state disk serves both at once.",
    )
    cache: Annotated[Size, Acts.CAPACITY] = Field(
        default="64MiB",
        validate_default=True,
        description="Write cache, in size units; default 64MiB. Source: preset hdd-2tb.",
    )
    nonvolatile_cache: bool = Field(
        default=False,
        description="Whether the write cache survives a crash, as a battery-backed controller's does: small writes and "
        "syncs then take 100us, and are written back in the background (no unit); default false. Source: preset hdd-2tb.",
    )
    sync_latency: Annotated[Duration, Acts.COST] = Field(
        default="4.2ms",
        validate_default=True,
        description="Time of a sync in addition to positioning and transfer, in time units; default 4.2ms. Source: "
        "half a rotation at 7200 rpm for the commit record that a file system writes after the data.",
    )
    watts: PowerLine = Field(
        default=(5.7, 8),
        description="Power, [idle, full]: while it spins, and while it reads or writes at full speed (watts); default "
        "[5.7, 8]. Source: preset hdd-2tb.",
    )

    @model_validator(mode="before")
    @classmethod
    def _expand_preset(cls, keys: Any) -> Any:
        # The presets themselves are created before their table.
        return expand_preset(keys, DISKS) if isinstance(keys, dict) and PRESET in keys else keys

    @field_validator("seek_percentiles")
    @classmethod
    def _check_percentiles(cls, points: Percentiles | None) -> Percentiles | None:
        if points is not None and not (
            points
            and all(0 <= rank <= 100 and 0 < value < 1e15 for rank, value in points)
            and all(low[0] < high[0] and low[1] <= high[1] for low, high in pairwise(points))
        ):
            raise ValueError(
                "expected ascending percentiles from 0 to 100 with positive values that do not fall, such as "
                "[[0, 60], [50, 80], [99, 150], [100, 900]]"
            )
        return points

    @field_validator("queue_gain")
    @classmethod
    def _check_depths(cls, gains: object) -> object:
        if isinstance(gains, tuple) and not (gains and all(low[0] < high[0] for low, high in pairwise(gains))):
            raise ValueError("expected a number, or ascending depths with their gains, such as [[4, 1.1], [32, 1.8]]")
        return gains

    @property
    def has_slow_seeks(self) -> bool:
        """Whether an access takes as long as on a hard disk."""
        return self.seek >= _MAX_SSD_SEEK_NS

    @property
    def seek_factors(self) -> Sequence[float]:
        """Equally likely factors of the mean positioning time, in ascending order (:mod:`.timing`)."""
        if self.constant_time:
            return tabulate_factors(((0, 1),))
        return tabulate_factors(self.seek_percentiles or (HDD_PERCENTILES if self.half_duplex else SSD_PERCENTILES))

    @property
    def seek_spread(self) -> float:
        """The half-width of a uniform distribution with the interquartile range of :attr:`seek_factors`; at most 1."""
        factors = self.seek_factors
        return min(1.0, factors[3 * len(factors) // 4] - factors[len(factors) // 4])

    @property
    def max_reordering(self) -> float:
        """``reordering``, or its default for this kind of disk."""
        default = _HDD_REORDERING if self.half_duplex else _SSD_REORDERING
        return 0.0 if self.constant_time else default if self.reordering is None else self.reordering

    @property
    def max_depth(self) -> int:
        """The number of requests that the disk works on; a deeper queue gains nothing."""
        return max(MAX_DEPTH, self.queue_gain[-1][0] if isinstance(self.queue_gain, tuple) else ceil(self.max_queue_gain))

    @property
    def stream_seek_ns(self) -> int:
        """The time that the disk takes to change from one bulk transfer to another."""
        return self.seek if self.half_duplex and not self.constant_time else 0

    @property
    def commit_seek_ns(self) -> int:
        """The time of a seek to a log on this disk. Each waits for the one before, so a deep queue gains nothing."""
        return self.seek if self.half_duplex and not self.nonvolatile_cache else 0

    @property
    def head_bandwidth(self) -> int:
        """Bandwidth of the head that reads and writes share, in bits per second."""
        return max(self.read_bandwidth, self.write_bandwidth)

    @property
    def max_queue_gain(self) -> float:
        """``queue_gain``, or its default for this kind of disk."""
        if isinstance(self.queue_gain, tuple):
            return max(gain for _, gain in self.queue_gain)
        return self.queue_gain or (_HDD_QUEUE_GAIN if self.half_duplex else _SSD_QUEUE_GAIN)

    def derive_defaults(self, _cluster: object) -> dict[str, object]:
        """See :mod:`feitian_sim.kernel.settings.marks`."""
        return {"queue_gain": self.max_queue_gain}

    def compute_positioning_ns(self, depth: int) -> int:
        """Return the mean seek time per request when ``depth`` requests are queued or in service.

        On a hard disk the speedup follows a power law between the measurements at depths 1 and 32.
        """
        if depth == 1:
            return self.seek
        if isinstance(self.queue_gain, tuple):
            return int(self.seek / _interpolate_gain(self.queue_gain, min(depth, self.max_depth)))
        if self.half_duplex:
            return int(self.seek / _interpolate_gain(((MAX_DEPTH, self.max_queue_gain),), min(depth, MAX_DEPTH)))
        return int(self.seek / min(depth, self.max_queue_gain))

    def compute_positioning_bytes(self, times: int) -> int:
        """The bytes that the head could transfer during ``times`` seeks; 0 for a solid-state disk."""
        return int(convert_to_bytes_per_s(self.head_bandwidth) * (times * self.seek / SECOND)) if self.half_duplex else 0


#: Seagate Constellation ES.2 (140 MB/s sustained) and ES.3 (175 MB/s), 2 TB, 7200 rpm: mean seek 8.5 ms, half a
#: rotation 4.2 ms, cache 64 MB; data sheets of 2010 and 2012. The bandwidth lies between the two. Power: the ES.3's
#: product manual (SAS, 2 TB), average idle and sequential transfers.
_HDD_2TB = DiskConfig()

#: Seagate Constellation ES.3, 4 TB, 7200 rpm: 175 MB/s sustained, mean seek 8.5 ms, cache 128 MB; data sheet 2012.
#: Power: its product manual (SATA), average idle and sequential transfers.
_HDD_4TB = DiskConfig(
    capacity="4TB", read_bandwidth="175MB/s", write_bandwidth="175MB/s", cache="128MiB", watts=(7.4, 9.9)
)

#: A helium-filled 12 TB disk of 7200 rpm: about 250 MB/s sustained, mean seek 8 ms, half a rotation 4.2 ms, cache
#: 256 MB; data sheets of 2017. Power: HGST Ultrastar He12 (SATA), idle and operating.
_HDD_12TB = DiskConfig(
    capacity="12TB",
    read_bandwidth="250MB/s",
    write_bandwidth="250MB/s",
    seek="12.2ms",
    cache="256MiB",
    watts=(5, 6.9),
)

#: The disk of the GFS test cluster (Ghemawat et al., SOSP 2003, sec. 6.1: "two 80 GB 5400 rpm disks"); the paper
#: gives no more, so: data sheets of such desktop disks of 2001, about 30 MB/s over the whole surface, mean seek
#: 12 ms, half a rotation 5.6 ms, cache 2 MB. Power as for hdd-2tb, an assumption.
_HDD_80GB_5400 = DiskConfig(
    capacity="80GB",
    read_bandwidth="30MB/s",
    write_bandwidth="30MB/s",
    seek="17.6ms",
    cache="2MiB",
    sync_latency="5.6ms",
)

#: A data-centre SATA SSD of 1 TB: about 550 MB/s reading and 500 MB/s writing (the bus allows 600), access in
#: about 40 us, a write cache protected by capacitors, so that a sync costs one more access; data sheets of 2018.
#: Power: Intel DC S4500, product specification of 2017, at most 1.1 W idle and 5.6 W active.
_SSD_1TB = DiskConfig(
    capacity="1TB",
    read_bandwidth="550MB/s",
    write_bandwidth="500MB/s",
    seek="40us",
    half_duplex=False,
    cache="1GiB",
    sync_latency="40us",
    watts=(1.1, 5.6),
)

#: Seagate Exos X20, 20 TB, 7200 rpm: 285 MB/s sustained, cache 256 MB; data sheet of 2021. Positioning and power as for
#: hdd-12tb, an assumption.
_HDD_20TB = DiskConfig(
    capacity="20TB", read_bandwidth="285MB/s", write_bandwidth="285MB/s", seek="12.2ms", cache="256MiB", watts=(5, 6.9)
)

#: Samsung PM9A3 (U.2, PCIe 4.0), 7.68 TB: 6,500 MB/s reading, 3,500 MB/s writing, and 900,000 random reads of 4 KiB a
#: second, which sets the queue gain; announcement of 2020. Assumptions: 70 us for a read of flash, 20 us for a sync into
#: the cache that capacitors protect, the size of that cache, and the power.
_NVME_8TB = DiskConfig(
    capacity="7680GB",
    read_bandwidth="6500MB/s",
    write_bandwidth="3500MB/s",
    seek="70us",
    queue_gain=145,
    half_duplex=False,
    cache="1GiB",
    sync_latency="20us",
    watts=(3.5, 13),
)

#: A network block volume at the baseline of Amazon EBS gp3: 125 MiB/s, and 3,000 requests a second, which sets the queue
#: gain. At depth 1, fio measured 0.65 ms for a read of EBS and 0.60 ms for a write (buildkite/elastic-ci-stack-for-aws,
#: pull request 682). A sync is one more write, for the file system's journal. Throttled requests wait in order. Its
#: power is the provider's.
_CLOUD_SSD_1TB = DiskConfig(
    capacity="1TB",
    read_bandwidth="125MiB/s",
    write_bandwidth="125MiB/s",
    seek="600us",
    queue_gain=2,
    reordering=0,
    half_duplex=False,
    sync_latency="600us",
    watts=(0, 0),
)

#: The disks that a scenario can name.
DISKS: Mapping[str, DiskConfig] = frozendict(
    {
        "hdd-2tb": _HDD_2TB,
        "hdd-4tb": _HDD_4TB,
        "hdd-12tb": _HDD_12TB,
        "hdd-20tb": _HDD_20TB,
        "hdd-80gb-5400rpm": _HDD_80GB_5400,
        "ssd-1tb": _SSD_1TB,
        "nvme-8tb": _NVME_8TB,
        "cloud-ssd-1tb": _CLOUD_SSD_1TB,
        "hdd-constant": _HDD_2TB.model_copy(update={"constant_time": True}),
        "ssd-constant": _SSD_1TB.model_copy(update={"constant_time": True}),
    }
)

#: The values of these disks that are assumptions, although their keys are marked as measured.
ASSUMED_VALUES = (("hdd-20tb", "seek"), ("nvme-8tb", "seek"))


def check_disk(value: str | DiskConfig) -> str | DiskConfig:
    """Validate and return a disk setting. Raises ValueError for an unknown preset name."""
    if isinstance(value, str) and value not in DISKS:
        raise ValueError(
            f"there is no disk model {value!r} (models: {', '.join(DISKS)}); or describe it, as in {{capacity: 6TB}}"
        )
    return value


class DiskGroup(StrictModel):
    """A group of identical disks, for a machine that has several disk models."""

    count: int = Field(ge=0, description="Disks of this kind (count); no default. Source: set by the experiment.")
    disk: str | DiskConfig = Field(
        description="Model of the disks (no unit): the name of a preset or explicit parameters; no default. Source: "
        f"set by the experiment. Presets: {', '.join(DISKS)}."
    )
    raw_tb_usd: float | None = Field(
        default=None,
        ge=0,
        description="Price of a raw terabyte of these disks (US dollars); default: cluster.costs.raw_tb_usd. Source: "
        "state yours.",
    )

    @field_validator("disk")
    @classmethod
    def _check_disk(cls, value: str | DiskConfig) -> str | DiskConfig:
        return check_disk(value)

    @property
    def config(self) -> DiskConfig:
        """The disk model, whether given by name or by its parameters."""
        return DISKS[self.disk] if isinstance(self.disk, str) else self.disk
