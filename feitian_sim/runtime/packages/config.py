"""Scenario settings for distributing and unpacking packages."""

from typing import Annotated

from pydantic import Field

from feitian_sim.kernel import Bandwidth, Duration, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Interval, OneOf, Times
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery


class UnpackConfig(StrictModel):
    """Settings for unpacking a downloaded package."""

    ratio: Annotated[float, Acts.COST, Basis.MEASURED] = Field(
        default=3.15,
        ge=0,
        description="Bytes on the disk for each byte of a package; 0: it is used without unpacking (ratio); default "
        "3.15. Source: own measurement, gzip -6 of 514 MB of shared libraries and Python.",
    )
    rate: Annotated[Bandwidth, Basis.MEASURED] = Field(
        default=mark_as_text("200MB/s"),
        gt=0,
        description="Unpacking throughput, in bandwidth units; default 200MB/s. Source: own measurement of the same "
        "with gzip 1.12, 194 MB/s on one core.",
    )


class SpreadConfig(StrictModel):
    """Settings for distributing a package to machines."""

    peers: bool = Field(
        default=True,
        description="Whether machines exchange pieces peer to peer; else each reads all of it from the source; default "
        "true. Source: Dragonfly (Alibaba, 2015).",
    )
    piece: Annotated[Size, Times(0.25, 0.5)] = Field(
        default=mark_as_text("16MiB"),
        gt=0,
        description="The unit of transfer, in size units: a machine forwards a piece when it has all of it; "
        "default 16MiB. Source: own assumption; Dragonfly has 4 MiB, which is four times as many events.",
    )
    parallel_downloads: Annotated[int, OneOf(2, 4), Acts.CAPACITY] = Field(
        default=8,
        ge=1,
        description="Pieces that a machine fetches at a time, of all packages (count); default 8. Source: own "
        "assumption, four packages.",
    )
    downloads: Annotated[int, OneOf(2, 4)] = Field(
        default=2,
        ge=1,
        description="Pieces of a package that a machine fetches at a time (count); default 2. Source: own assumption.",
    )
    uploads: Annotated[int, OneOf(2, 4)] = Field(
        default=2,
        ge=1,
        description="Pieces of a package that a machine sends at a time (count); default 2. Source: as many as it "
        "fetches, so that the senders suffice for the receivers.",
    )
    seeds: Annotated[int, OneOf(2, 8)] = Field(
        default=3,
        ge=1,
        description="Pieces of a package that are read from the source at a time (count); default 3. Source: as many as "
        "there are replicas.",
    )
    tracker_ttl: Annotated[Duration, Interval(), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("10m"),
        gt=0,
        description="Idle time after which a tracker is dropped, in time units; default 10m. "
        "Source: own assumption, far above what a package takes to spread.",
    )


class OneSourceSpreadConfig(SpreadConfig):
    """Settings for distributing a package that only one machine has at first.

    Package blocks are sent one at a time. Parallel blocks would share the NICs, arrive later, and be forwarded later.
    """

    piece: Size = Field(
        default=mark_as_text("32MiB"),
        gt=0,
        description="The unit of transfer, in size units: a machine forwards a piece when it has all of it; "
        "default 32MiB. Source: own measurement; at 10 Gbit/s the tracker of 1,000 machines cannot take in the messages "
        "for smaller pieces.",
    )
    downloads: int = Field(
        default=1,
        ge=1,
        description="Pieces of a package that a machine fetches at a time (count); default 1. Source: own measurement; "
        "100 machines have the package 9 % after the earliest possible time, with 2 and 2 it is 30 %.",
    )
    uploads: int = Field(
        default=1,
        ge=1,
        description="Pieces of a package that a machine sends at a time (count); default 1. Source: as many as it "
        "fetches, so that the senders suffice for the receivers.",
    )
    seeds: int = Field(
        default=1,
        ge=1,
        description="Pieces of a package that are read from the source at a time (count); default 1. Source: the source "
        "is one machine, which sends as any other.",
    )
