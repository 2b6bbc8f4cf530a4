"""The rows that a system contributes to the summary of a run, a sweep or a comparison."""

from collections.abc import Mapping
from dataclasses import dataclass

#: A fault was injected if this value is above zero.
FAULTS_INJECTED = "faults.injected_count"

PAUSE_LABEL = "Longest time without a success"
PAUSE_NOTE = "Time without a success: a workload sent requests of one operation, and none succeeded."


@dataclass(frozen=True, slots=True)
class SummaryRow:
    """One value of the summary. It appears if the run has measured it, and if its condition holds."""

    #: The name of the value, such as ``fuxi.failover_s.max``.
    metric: str
    #: A complete noun phrase, which makes sense under the title of its system alone.
    label: str
    #: The names of values of which one must be above zero. If there are none, the row has no condition.
    if_positive: tuple[str, ...] = ()
    #: A sentence for the legend, if a newcomer may misread the label.
    note: str = ""

    def applies(self, values: Mapping[str, float | None]) -> bool:
        """Return whether the row appears for results with these values, by name."""
        if values.get(self.metric) is None:
            return False
        return not self.if_positive or any(values.get(name) for name in self.if_positive)


def show_if_positive(metric: str, label: str, *, note: str = "") -> SummaryRow:
    """Return a row that appears only if its value is above zero."""
    return SummaryRow(metric, label, if_positive=(metric,), note=note)


def show_after_faults(metric: str, label: str, *, note: str = "") -> SummaryRow:
    """Return a row that appears only if a fault was injected."""
    return SummaryRow(metric, label, if_positive=(FAULTS_INJECTED,), note=note)


def show_time_without_success(metric: str) -> SummaryRow:
    """Return the row of the longest time in which no request of an operation succeeded, after a fault."""
    return show_after_faults(metric, PAUSE_LABEL, note=PAUSE_NOTE)


def show_loss(metric: str, label: str) -> SummaryRow:
    """Return a row that appears if something was lost. After a fault it also says that nothing was lost."""
    return SummaryRow(metric, label, if_positive=(FAULTS_INJECTED, metric))
