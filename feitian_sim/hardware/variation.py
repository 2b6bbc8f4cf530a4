"""Differences between machines of one model: a lasting spread of speeds, and episodes of interference.

Both slow down a server's cores and disks alike. No machine is faster than its data sheet. Episodes start and end at the
same instants on all machines, so the cost is one event per episode, and work only for the machines that change.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Annotated, Any, Literal

import numpy as np
from pydantic import Field, model_validator

from feitian_sim.kernel import SECOND, Duration, Ratio, Simulation, StrictModel, mark_as_text
from feitian_sim.kernel.portable_math import logs
from feitian_sim.kernel.settings.marks import Recovery
from feitian_sim.kernel.settings.presets import declare_preset, expand_preset

if TYPE_CHECKING:
    from feitian_sim.hardware.machine import Machine

#: After this many episodes they grow in proportion to the time, so that a simulated year stays affordable.
MAX_EXACT_EPISODES = 500
VariationPreset = Literal["dedicated", "shared"]


class VariationConfig(StrictModel):
    """How much servers differ in speed."""

    preset: VariationPreset | None = declare_preset()
    spread: Ratio = Field(
        default=0.0,
        ge=0,
        le=0.9,
        description="Standard deviation of the time that servers need for the same work, over its mean (ratio); "
        "default 0. Source: set by the experiment.",
    )
    interference: Ratio = Field(
        default=0.0,
        ge=0,
        le=1,
        description="Share of the time for which a server is slowed down further (ratio); default 0. Source: set by "
        "the experiment.",
    )
    slowdown: float = Field(
        default=2.5,
        ge=1,
        le=1000,
        description="Factor by which its work then takes longer (ratio); default 2.5. Source: the disk of an EC2 "
        "instance with six busy neighbours, Zaharia et al., OSDI 2008, sec. 5.1.",
    )
    duration: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("1m"),
        ge=SECOND // 1000,
        description="Length of an episode of interference, in time units; default 1m. Source: own assumption: a task "
        "of another tenant.",
    )

    @model_validator(mode="before")
    @classmethod
    def _expand_preset(cls, keys: Any) -> Any:
        return expand_preset(keys, VARIATIONS)


#: The spreads are those of a local cluster and of EC2 (Schad et al., VLDB 2010). A disk is twice as slow as its peers in
#: 0.2 % of all hours (Hao et al., FAST 2016). In a shared cluster a tenth of all tasks are outliers (Ananthanarayanan et
#: al., OSDI 2010).
VARIATIONS: dict[str, dict[str, Any]] = {
    "dedicated": {"spread": 0.02, "interference": 0.002, "slowdown": 2, "duration": "1h"},
    "shared": {"spread": 0.2, "interference": 0.1},
}


class Variation:
    """Sets the speeds of ``machines`` now, and changes them during the run. Draws are keyed by a machine's name."""

    def __init__(self, sim: Simulation, machines: Sequence[Machine], config: VariationConfig) -> None:
        self._sim = sim
        self._machines = machines
        self._config = config
        self._draws = [sim.stream("hardware.variation", machine.name).uniform for machine in machines]
        # One plus an exponential variable, with the coefficient of variation ``spread``.
        self._lasting = 1.0 - config.spread / (1.0 - config.spread) * logs(np.array([draw() for draw in self._draws]))
        self._factors = np.ones(len(machines))
        self._start_episode()

    def _start_episode(self) -> None:
        config, before = self._config, self._factors
        is_slowed = np.array([draw() for draw in self._draws]) < config.interference
        self._factors = np.where(is_slowed, config.slowdown, 1.0) * self._lasting
        for index in np.flatnonzero(self._factors != before).tolist():
            machine, factor = self._machines[index], self._factors.item(index)
            machine.cpu.set_variation(factor)
            for disk in machine.disks:
                disk.set_variation(factor)
        if config.interference:
            self._sim.call_later(max(config.duration, self._sim.now // MAX_EXACT_EPISODES), self._start_episode)
