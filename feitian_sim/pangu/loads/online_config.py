"""Configuration of online loads: a mix of small appends, reads and writes.

A mix is given inline, by name, or as a file. The named mixes come from published block traces and benchmark
configurations. They were imported with :mod:`.mix_files`, which also reads mix files and documents what the import keeps
and drops.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Annotated, Any, ClassVar, Literal

from pydantic import BeforeValidator, Discriminator, Field, Tag, model_validator

from feitian_sim.kernel import Duration, Size, SizeDistribution, StrictModel, mark_as_text
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kernel.settings.presets import declare_preset, expand_preset
from feitian_sim.workloads.lint import DataFile
from feitian_sim.workloads.operation_mix import OperationMix, declare_weight
from feitian_sim.workloads.paced_config import PacedLoad


class OnlineMix(OperationMix, OneValue):
    """Weights of the operations, relative to each other."""

    preset: Literal["oltp", "tpcc", "virtual-disk", "mail", "objects"] | None = declare_preset()
    append: float = declare_weight("appends to log files")
    read: float = declare_weight("reads anywhere in random access files")
    write: float = declare_weight("writes anywhere in random access files, which are buffered until a flush")
    flush: float = declare_weight("flushes of a random access file, which make its writes durable")
    append_size: SizeDistribution = Field(
        default=mark_as_text("4KiB"),
        description="Size of an append, in size units, or a distribution; default 4KiB. Source: a page of a database.",
    )
    read_size: SizeDistribution = Field(
        default=mark_as_text("4KiB"), description="Size of a read, rounded up to whole blocks; as append_size."
    )
    write_size: SizeDistribution = Field(
        default=mark_as_text("4KiB"), description="Size of a write, rounded up to whole blocks; as append_size."
    )

    @model_validator(mode="before")
    @classmethod
    def _expand_preset(cls, keys: Any) -> Any:
        return expand_preset(keys, {name: named.mix for name, named in MIXES.items()})

    @model_validator(mode="after")
    def _check_weights(self) -> OnlineMix:
        if not self.append + self.read + self.write:
            raise ValueError("one of append, read and write needs a weight above 0")
        return self


class MixFile(StrictModel, OneValue):
    """A block trace or benchmark configuration that supplies the proportions and sizes of operations."""

    file: str = Field(
        min_length=1,
        description="A block trace (.trace, .csv), Filebench's .f or COSBench's .xml, plain or .gz. Looked for beside "
        "the scenario, in --data DIR or $FEITIAN_DATA.",
    )


@dataclass(frozen=True, slots=True)
class NamedMix:
    """A predefined operation mix: its source file, a description, and the mix in scenario syntax."""

    file: str
    what_it_is: str
    mix: dict[str, Any]


def _describe_sizes(shares: Mapping[str, float]) -> dict[str, Any]:
    return {"kind": "empirical", "values": list(shares), "weights": list(shares.values())}


#: The mixes that a scenario can name, as :func:`~feitian_sim.pangu.loads.mix_files.read_mix` read them from the files.
MIXES: Mapping[str, NamedMix] = frozendict(
    {
        "oltp": NamedMix(
            "bench_configs/filebench_oltp.f",
            "a database with its log",
            {"append": 0.000284, "read": 0.909, "write": 0.0909, "append_size": "256KiB"},
        ),
        "tpcc": NamedMix(
            "block_io/tpcc-small.trace.gz",
            "the disks of a database under TPC-C",
            {
                "read": 0.631,
                "write": 0.369,
                "read_size": "8KiB",
                "write_size": _describe_sizes({"4KiB": 0.0195, "8KiB": 0.935, "16KiB": 0.0453}),
            },
        ),
        "virtual-disk": NamedMix(
            "block_io/cloudPhysicsIO_h1.csv.gz",
            "the disk of a virtual machine",
            {
                "read": 0.399,
                "write": 0.601,
                "read_size": _describe_sizes({"4KiB": 0.0564, "8KiB": 0.382, "60KiB": 0.0563, "64KiB": 0.505}),
                "write_size": _describe_sizes(
                    {"4KiB": 0.384, "8KiB": 0.0787, "16KiB": 0.0431, "60KiB": 0.0665, "64KiB": 0.257, "68KiB": 0.171}
                ),
            },
        ),
        "mail": NamedMix(
            "bench_configs/filebench_varmail.f",
            "a mail server",
            {"append": 0.5, "read": 0.5, "append_size": "8KiB", "read_size": "16KiB"},
        ),
        "objects": NamedMix(
            "bench_configs/cosbench_workload-config.xml",
            "an object store",
            {"read": 0.8, "write": 0.2, "read_size": "64KiB", "write_size": "64KiB"},
        ),
    }
)


def _resolve_mix_name(value: Any) -> Any:
    if not isinstance(value, str):
        return value
    if value not in MIXES:
        raise ValueError(f"there is no mix {value!r} (mixes: {', '.join(MIXES)}; or {{file: ...}}, or {{read: 1}})")
    return MIXES[value].mix


def _classify_mix(value: Any) -> str:
    return "file" if isinstance(value, MixFile) or (isinstance(value, dict) and "file" in value) else "mix"


Mix = Annotated[
    Annotated[OnlineMix, Tag("mix")] | Annotated[MixFile, Tag("file")],
    Discriminator(_classify_mix),
    BeforeValidator(_resolve_mix_name),
]


class OnlineLoad(PacedLoad):
    """Workload of an online service: small appends to log files, and random reads and writes of blocks."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("pangu",)

    kind: Literal["online"]
    mix: Mix = Field(
        description="Proportions and sizes of the operations append, read, write and flush: "
        "{append: 1, append_size: 4KiB}, {file: x.f}, "
        f"or a name ({'; '.join(f'{name}, {mix.what_it_is}' for name, mix in MIXES.items())}).",
        examples=["oltp", {"append": 0.5, "read": 0.5, "read_size": "8KiB"}],
    )
    processes: int = Field(
        default=8,
        ge=1,
        description="Client processes that share the operations, each with a log file and a random access file of its "
        "own, on the client machines (count); default 8. Source: chosen.",
    )
    file_size: Size = Field(
        default=mark_as_text("4MiB"),
        gt=0,
        description="Size of each random access file, which is written once before the first operation, in size units; "
        "default 4MiB. Source: own assumption: in the model of a disk a larger file is not slower.",
    )
    block_size: Size = Field(
        default=mark_as_text("4KiB"),
        ge=512,
        description="Its blocks, at least a disk sector of 512B, in size units; default 4KiB. Source: a page of memory.",
    )
    appends_to: Literal["log", "file"] = Field(
        default="log",
        description="Where appends go: to log files, whose client sends them to all replicas at once, or to ordinary "
        "files, whose replicas get them one from another (no unit); default log. Source: the platform's design.",
    )
    warm: Duration = Field(
        default=mark_as_text("5s"),
        description="Time from the start to the first operation, in which the files are made, in time units; default 5s. "
        "Source: own assumption, longer than it takes on a healthy cluster.",
    )

    @model_validator(mode="after")
    def _has_blocks(self) -> OnlineLoad:
        if self.file_size < self.block_size:
            raise ValueError("file_size must not be below block_size: a random access file has a block at least")
        return self

    def data_files(self) -> list[DataFile]:
        """See :class:`Load`."""
        return [DataFile(self.mix.file)] if isinstance(self.mix, MixFile) else []
