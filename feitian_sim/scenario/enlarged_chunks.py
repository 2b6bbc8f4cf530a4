"""Chunks that are larger than the real ones, so that a large dataset is cheap to simulate.

One chunk then stands for several. The file sizes and the fixed cost of a repair are scaled alike, which keeps the repair
rate. ``durability.real_chunk_size`` records the real size, and ``feitian durability`` accounts for it.
"""

from __future__ import annotations

import json
from fractions import Fraction
from typing import Any

from feitian_sim.kernel.units import format_duration, format_size, parse_size
from feitian_sim.scenario.model import Scenario

#: Default for the most replicas or fragments that are simulated.
PIECES = 2_000_000
#: A large cluster may have this many on each disk, so that its disks fill evenly and a repair still spreads over many.
_PIECES_PER_DISK = 200


def enlarged_size(chunk_size: int, stored_bytes: float, disks: int, pieces: int = PIECES) -> int:
    """Double ``chunk_size`` until ``stored_bytes``, redundancy included, are at most ``pieces``, or 200 on each disk."""
    while stored_bytes / chunk_size > max(pieces, _PIECES_PER_DISK * disks):
        chunk_size *= 2
    return chunk_size


def real_chunk_size(scenario: Scenario) -> int:
    """The size in bytes of the chunks of the real cluster. The scenario must have Pangu."""
    assert scenario.pangu is not None
    return (scenario.durability and scenario.durability.real_chunk_size) or scenario.pangu.chunk_size


def effect_of_enlarging(chunk_size: int, real_size: int) -> str:
    """State what simulating chunks of ``chunk_size`` bytes in place of ``real_size`` does to the estimates of loss.

    Measured on 240 disks with replicas-3 and rs-6-3, under random and CRUSH placement: with chunks 16 times as large,
    P(any loss) ranged from 3 times too high to 5.4 times too low, and the nines were up to 1.7 too low.
    """
    return (
        f"chunks have {format_size(chunk_size)}, not {format_size(real_size)}, to save time. P(any loss) is up to "
        f"{chunk_size / real_size:g} times too low, which its interval includes. A larger chunk also takes longer to "
        "repair. This can cost more than one nine, and make P(any loss) too high, which its interval does not include"
    )


def with_chunk_size(scenario: Scenario, chunk_size: int) -> tuple[str, ...]:
    """Return the ``--set`` overrides that simulate a scenario's dataset in chunks of ``chunk_size`` bytes.

    With :func:`real_chunk_size`, they undo an enlargement. The scenario must have a dataset.
    """
    pangu = scenario.pangu
    assert pangu is not None
    assert pangu.dataset is not None
    if chunk_size == pangu.chunk_size:
        return ()
    factor = Fraction(chunk_size, pangu.chunk_size)
    file_size = _scaled(pangu.dataset.model_dump(mode="json")["file_size"], factor)
    return (
        f"pangu.chunk_size={format_size(chunk_size)}",
        f"pangu.dataset.file_size={json.dumps(file_size)}",
        f"pangu.repair.dispatch_cost={format_duration(round(pangu.repair.dispatch_cost * factor))}",
        f"durability.real_chunk_size={format_size(real_chunk_size(scenario))}",
    )


def _scaled(written: Any, factor: Fraction) -> Any:
    """Scale the sizes in a serialized distribution; its other parameters are plain numbers or names."""
    if isinstance(written, dict):
        return {key: _scaled(value, factor) for key, value in written.items()}
    if isinstance(written, list):
        return [_scaled(value, factor) for value in written]
    if isinstance(written, str) and written[:1].isdigit():
        return format_size(round(parse_size(written) * factor))
    return written
