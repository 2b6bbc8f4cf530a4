"""LATE: longest approximate time to end (Zaharia et al., OSDI 2008, sec. 4)."""

import numpy as np

from feitian_sim.fuxi.job.task_components import RunningInstance, Speculator
from feitian_sim.kernel import SECOND, Duration
from feitian_sim.kernel.measures.plugin_metrics import record_metric


class Late(Speculator):
    """Backs up the slow instances that will end last, on machines that are not slow themselves."""

    #: SpeculativeCap, as a share of the task's instances, and the quantile below which instances and machines are slow.
    cap: float = 0.2
    slow: float = 0.25
    #: An instance is judged only after this time.
    min_runtime: Duration = "1m"

    def setup(self) -> None:
        """Start without any rate of progress."""
        self.rates: dict[int, float] = {}
        self.machine_rates: dict[int, float] = {}

    def choose(self, running: list[RunningInstance], now_ns: int) -> list[int]:
        """Return the slow instances with the longest time left, up to the cap."""
        reported = [each for each in running if each.progress > 0]
        if not reported:
            return []
        for each in reported:
            self.rates[each.instance] = self.machine_rates[each.machine] = each.progress / each.elapsed_s
        left_s = {each: (1 - each.progress) / self.rates[each.instance] for each in reported}
        record_metric("longest_time_left_s", max(left_s.values()))
        threshold = np.quantile(list(self.rates.values()), self.slow)
        judged = [each for each in reported if not each.has_backup and each.elapsed_s * SECOND >= self.min_runtime]
        slow = sorted((each for each in judged if self.rates[each.instance] < threshold), key=left_s.get, reverse=True)
        room = max(1, round(self.cap * self.instance_count)) - sum(each.has_backup for each in running)
        return [each.instance for each in slow[: max(0, room)]]

    def may_host(self, machine: int) -> bool:
        """Keep backups off the slowest machines."""
        rates = self.machine_rates
        return machine not in rates or rates[machine] >= np.quantile(list(rates.values()), self.slow)
