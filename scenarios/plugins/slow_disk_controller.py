"""Takes fail-slow disks out of service, as after Perseus has found them (Lu et al., FAST 2023)."""

from pydantic import Field

from feitian_sim.kernel import Duration, Steps
from feitian_sim.kernel.measures.plugin_metrics import record_metric
from feitian_sim.operations.controller import Controller


class DrainSlowDisks(Controller):
    """Asks Shennong for its alarms, and takes out each disk that one rule names."""

    rule: str = Field(description="The alarm rule whose subjects are slow disks.")
    every: Duration = Field(default="5s", description="Time between two queries.")
    max_disks: int = Field(default=1, ge=0, description="Disks that it may take out, so that a wrong rule loses no data.")

    def run(self) -> Steps:
        """Watch the alarms until the run ends."""
        removed: list[str] = []
        while True:
            alarms = yield self.read_alarms()
            for alarm in alarms:
                if alarm.rule == self.rule and alarm.subject not in removed and len(removed) < self.max_disks:
                    self.take_out(alarm.subject)
                    removed.append(alarm.subject)
            record_metric("disks_out", len(removed))
            yield self.sleep_ns(self.every)
