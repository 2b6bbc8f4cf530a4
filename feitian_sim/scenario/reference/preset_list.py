"""All presets that a scenario can name, for ``feitian list presets`` and ``feitian explain``."""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from feitian_sim.hardware.disk.models import DISKS
from feitian_sim.hardware.power.models import MEASURED_MACHINES
from feitian_sim.hardware.variation import VARIATIONS
from feitian_sim.pangu.loads.online_config import MIXES
from feitian_sim.scenario.source.extends import PRESETS


class Preset(NamedTuple):
    """A ``name`` that can be written at ``key``, with the ``values`` that a mapping with ``preset`` can change."""

    name: str
    key: str
    noun: str
    meaning: str
    values: Mapping[str, Any]


def list_presets() -> Iterator[Preset]:
    """Yield the presets of other systems, of hardware and of loads."""
    for name, path in PRESETS.items():
        header = " ".join(path.read_text(encoding="utf-8").replace("#", "").split())
        yield Preset(name, "extends", "a preset", header.partition(". ")[0], {})
    for name, disk in DISKS.items():
        values = disk.model_dump(mode="json", exclude_none=True)
        medium = "A hard disk" if disk.half_duplex else "A solid-state disk"
        access = f"{'exactly ' if disk.constant_time else ''}{values['seek']}"
        meaning = f"{medium} of {values['capacity']}; an access takes {access}"
        yield Preset(name, "cluster.machine.disk", "a disk", meaning, values)
    for name, watts in MEASURED_MACHINES.items():
        meaning = f"{watts[0]:g} W when idle, {watts[-1]:g} W at full load"
        yield Preset(name, "cluster.machine.power.watts", "a power curve", meaning, {})
    for name, values in VARIATIONS.items():
        meaning = f"The speeds of servers spread by {100 * values['spread']:g} %"
        yield Preset(name, "cluster.variation", "a variation", meaning, values)
    for name, mix in MIXES.items():
        yield Preset(name, "load.online.mix", "a mix", f"The requests of {mix.what_it_is}", mix.mix)
