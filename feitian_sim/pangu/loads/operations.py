"""Random generation of file operations, independent of whether they can be executed. Performs no I/O.

All parameters of an operation are drawn when it is planned, from the load's own random streams. So a slow system, a
dropped arrival or a retry does not change any later draw.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal, get_args

from feitian_sim.kernel import SizeDistribution, Stream
from feitian_sim.pangu.loads.config import AppendLoad, MixLoad, ReadLoad, WriteLoad

Op = Literal["read", "write", "append", "snapshot", "truncate", "rename", "delete"]
_OPS: tuple[Op, ...] = get_args(Op)
FileLoadConfig = WriteLoad | ReadLoad | AppendLoad | MixLoad


@dataclass(frozen=True, slots=True)
class Planned:
    """One planned operation."""

    op: Op
    #: Size of the file or record; None for a read of the whole file.
    size_bytes: int | None
    #: Quantiles: of the file's popularity, and of the offset of a read or a truncation.
    file_uniform: float
    offset_uniform: float


class Operations:
    """Generates the random operation sequence of one client, or of one open-loop workload."""

    __slots__ = ("_config", "_streams")

    def __init__(self, config: FileLoadConfig, streams: Callable[[str], Stream]) -> None:
        self._config = config
        self._streams = streams

    def draw_next(self) -> Planned:
        """The next operation."""
        op = self._choose_op()
        size = _get_size_distribution(self._config, op)
        # At least one byte: a distribution that starts at 0 must not produce empty operations.
        size_bytes = None if size is None else max(1, size.sample(self._streams(f"{op} size")))
        chooses = op != "write"
        file_uniform = self._streams(f"{op} file").uniform() if chooses else 0.0
        part = op == "truncate" or (op == "read" and size_bytes is not None)
        return Planned(op, size_bytes, file_uniform, self._streams(f"{op} offset").uniform() if part else 0.0)

    def _choose_op(self) -> Op:
        match self._config:
            case WriteLoad():
                return "write"
            case ReadLoad():
                return "read"
            case AppendLoad():
                return "append"
            case MixLoad():
                return self._draw_from_mix(self._config)

    def _draw_from_mix(self, config: MixLoad) -> Op:
        total, ends = 0.0, list[tuple[Op, float]]()
        for op in _OPS:
            weight: float = getattr(config.ratios, op)
            if weight:
                total += weight
                ends.append((op, total))
        quantile = self._streams("op").uniform() * total
        return next((op for op, end in ends if quantile < end), ends[-1][0])


def compute_read_range(planned: Planned, file_bytes: int) -> tuple[int, int | None]:
    """Return the offset and length of a planned read; the length is None if it covers the whole file."""
    if planned.size_bytes is None or planned.size_bytes >= file_bytes:
        return 0, None
    return int(planned.offset_uniform * (file_bytes - planned.size_bytes)), planned.size_bytes


def _get_size_distribution(config: FileLoadConfig, op: Op) -> SizeDistribution | None:
    name = {"read": "read_size", "write": "file_size", "append": "record_size"}.get(op, "")
    size: SizeDistribution | None = getattr(config, name, None)
    return size
