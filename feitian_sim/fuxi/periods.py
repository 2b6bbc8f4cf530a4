"""The periods of Fuxi in both models, from the sources of its metrics."""

from collections.abc import Iterator

from feitian_sim.fuxi.facts import MachineLost
from feitian_sim.fuxi.job.attempts import mark_reruns, read_attempts
from feitian_sim.fuxi.metrics import LEADERSHIP
from feitian_sim.fuxi.ports import RERUNS_STATE
from feitian_sim.fuxi.service.metrics import list_partition_periods
from feitian_sim.kernel.measures.incident import Effect, Period, join_periods
from feitian_sim.kernel.measures.intervals import Interval
from feitian_sim.kernel.measures.metric import Tables


def list_periods(tables: Tables) -> Iterator[Period]:
    """Yield the periods of each state in order of time."""
    yield from LEADERSHIP.list_periods(tables)
    # A system that runs as a service of Fuxi, such as OTS, reports its own partitions.
    yield from list_partition_periods(tables, "fuxi", tables.read_column("fuxi.service_places", "app").tolist())
    lost_s = tables.read_column(MachineLost.kind, "time_s")
    yield from join_periods("fuxi", "machine declared lost", Effect.DETECTION, zip(lost_s, lost_s, strict=True))
    yield from join_periods("fuxi", RERUNS_STATE, Effect.RECOVERY, _list_reruns(tables))


def _list_reruns(tables: Tables) -> Iterator[Interval]:
    """Yield the attempts that ``fuxi.reruns_count`` counts."""
    if attempts := read_attempts(tables):
        is_rerun = mark_reruns(attempts)
        yield from zip(attempts["started_s"][is_rerun].tolist(), attempts["ended_s"][is_rerun].tolist(), strict=True)
