"""The recipe for a new fault is one class: its keys, unit and traits, and what it does. It fires without any table."""

from dataclasses import replace
from typing import ClassVar, Literal

from pydantic import Field

from feitian_sim.faults.fault import FOREVER, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.timing import Streams
from feitian_sim.kernel import SECOND, DurationDistribution, FactTables
from feitian_sim.kernel.fault_traits import DataEffect, FaultTraits
from feitian_sim.scenario import build, load_text

SCENARIO = "{name: heat, duration: 10s, cluster: {racks: 2, machines_per_rack: 2}}"


class RackOverheat(Fault):
    """The cooling of a rack fails, and its machines throttle their cores."""

    unit: ClassVar[Unit] = "rack"
    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["rack-overheat"] = "rack-overheat"
    target: Target = Field(description="Which racks: rack or power_domain.")
    factor: float = Field(default=4.0, gt=1, description="How many times slower; default 4. Source: this test.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Slow all machines of the rack down."""
        machines = context.datacenter.rack(target).machines
        ends = [context.slow_down(machine, machine.name, self.factor) for machine in machines]

        def end() -> None:
            for speed_up in ends:
                speed_up()

        return end


def test_a_fault_of_one_class_fires_and_ends_in_a_scenario() -> None:
    loaded = load_text(SCENARIO)
    fault = RackOverheat.model_validate({"at": "1s", "duration": "5s", "target": {"rack": "r1"}})
    platform = build(replace(loaded, scenario=loaded.scenario.model_copy(update={"faults": (fault,)})))
    tables, seen = FactTables(platform.sim.facts), []
    for time_s in (2, 7):
        platform.sim.run_until(time_s * SECOND)
        seen.append([machine.slow_factor for machine in platform.datacenter.machines[:4]])
    assert seen == [[1.0, 1.0, 4.0, 4.0], [1.0] * 4]
    for kind, time_s in (("faults.started", 1.0), ("faults.ended", 6.0)):
        columns = tables.view_columns(kind)
        found = [columns[name].tolist() for name in ("time_s", "fault", "kind", "target")]
        assert found == [[time_s], ["f0-rack-overheat"], ["rack-overheat"], ["r1"]]
