"""Measures repairs by probes: simulations of one failure event each, on the layout as placed."""

import math
from collections.abc import Sequence
from dataclasses import replace
from functools import partial

import numpy as np

from feitian_sim.experiments.planning.design.symmetry import is_symmetric
from feitian_sim.experiments.planning.risk.cluster import PlacedCluster
from feitian_sim.experiments.planning.risk.displacement import Displacement
from feitian_sim.experiments.planning.risk.rare_repairs import ProbedRepair
from feitian_sim.faults.fault import Fault
from feitian_sim.faults.kinds.disks import DiskFail
from feitian_sim.faults.kinds.machines import MachineLoss
from feitian_sim.kernel import SECOND, YEAR, Stream
from feitian_sim.pangu.batched.table.coarse_rows import is_scattered
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.weights import count_repair_rows
from feitian_sim.pangu.risk.estimates import Floats
from feitian_sim.pangu.risk.layout import Ints
from feitian_sim.pangu.risk.probe_rows import refine_rows
from feitian_sim.pangu.risk.sources import Source
from feitian_sim.pangu.risk.waits import ListRepairs, Waits, measure_waits
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.plugin_limits import lacks_bulk_method
from feitian_sim.scenario.platform.batched import Outcome

#: A probe has this share of the rows of a repair. For a table of designs it just fills the slots, or has the third share
#: if its rows are scattered and so share the slots; and at most so many rows.
_PROBE_RATIO = 1 / 2
_COARSE_PROBE_RATIO = 1 / 8
_SCATTERED_PROBE_RATIO = 1 / 32
_MAX_COARSE_PROBE_ROWS = 8_000
#: A probe that leaves repairs open is repeated for the long time. Later repairs count as never done.
_PROBE_NS = YEAR // 12
_LONG_PROBE_NS = YEAR
#: A probe of a weighted table has at least this many rows, if there are as many real groups.
_PROBE_ROWS = 512
#: The same under a policy that Python calls for each row.
_PYTHON_PROBE_ROWS = 256


class Prober:
    """Runs the probes that :func:`~feitian_sim.pangu.risk.waits.measure_waits` asks for, and keeps their outcomes.

    ``list_repairs`` has the repairs of a table of designs, which replace the probes of single failures.
    """

    def __init__(
        self, loaded: Loaded, cluster: PlacedCluster, displacement: Displacement, horizon_ns: int,
        list_repairs: ListRepairs | None,
    ) -> None:  # fmt: skip
        self._cluster, self._placed, self._spares = cluster, cluster.runs.layout, cluster.spares
        self._displacement, self._horizon_ns, self._list_repairs = displacement, horizon_ns, list_repairs
        self._is_symmetric = not cluster.scenario.operations and is_symmetric(loaded, self._placed)
        self._is_scattered = not loaded.policies and is_scattered(self._placed)
        self._min_probe_rows = _PYTHON_PROBE_ROWS if lacks_bulk_method(cluster.scenario, loaded.policies) else _PROBE_ROWS
        #: Of each probe, the time for which repair ran, or waited for each reason.
        self.limits_s: list[tuple[float, ...]] = []
        #: The probes that took one piece of a group.
        self.repairs: list[ProbedRepair] = []

    def measure_waits(self, sources: Sequence[Source], scrub_s: float, precision: float, stream: Stream) -> Waits:
        """Return the repair times after the failures of ``sources``."""
        placed = self._placed
        waits = measure_waits(
            layout=self._cluster.layout,
            sources=sources,
            probe=self._probe_refined if placed.weight > 1 else partial(self._probe, None),
            scrub_s=scrub_s,
            stream=stream,
            precision=precision,
            has_fixed_targets=placed.policy.backfills,
            alike_levels=self._count_alike_levels(),
            # Without a spare server, a probe must separate the wait for the replacement.
            list_repairs=None if self._spares.is_tight else self._list_repairs,
        )
        if placed.policy.backfills and (groups := placed.policy.disk_groups(placed.view)) is not None:
            return replace(waits, batch_size=placed.table.group_count / len(groups))
        return waits

    def _count_alike_levels(self) -> int:
        """Return up to how many missing pieces of a group it does not matter which devices have failed."""
        if not self._is_symmetric:
            return 0
        view = self._placed.view
        # Two machines of one rack share other amounts of data than two of different racks.
        has_own_domains = all(
            self._cluster.layout.count_max_per_domain(domains[self._spares.server_of].astype(np.int64)) == 1
            for domains in (view.rack, view.power_domain)
        )
        return self._cluster.layout.scheme.width if has_own_domains else 1

    def _probe_refined(
        self, disks: Ints, source: Source, group: int, level: int, stream: Stream
    ) -> tuple[Ints, Ints, Floats]:
        """Probe finer rows than those of the weighted table. The other disks are as full as in the layout."""
        cluster, placed = self._cluster, self._placed
        repair_rows = count_repair_rows(cluster.pangu, cluster.scenario.cluster)
        coarse_ratio = _COARSE_PROBE_RATIO if placed.policy.has_fixed_groups else _SCATTERED_PROBE_RATIO
        coarse_count = min(coarse_ratio * repair_rows, _MAX_COARSE_PROBE_ROWS)
        count = max(self._min_probe_rows, int(_PROBE_RATIO * repair_rows if self._list_repairs is None else coarse_count))
        has_groups = placed.policy.disk_groups(placed.view) is not None
        rows = refine_rows(
            layout=cluster.layout,
            failed=disks,
            group=group,
            level=level,
            count=count,
            stream=stream,
            shares_disks=has_groups,
            list_rows=placed.table.on_disk,
            urgent_first=self._is_scattered and cluster.pangu.repair.order == "priority",
            rack_of=cluster.layout.rack_of if self._is_scattered else None,
        )
        refined = cluster.runs.build_table_on(rows.disks, rows.origins, rows.weight)
        others = np.delete(np.arange(cluster.layout.device_count), disks)
        refined.arrays.used_bytes[others] = placed.used_bytes[others]
        groups, missing, waits_s = self._probe(refined, disks, source, group, level)
        return rows.origins[groups], missing, waits_s

    def _probe(
        self, table: GroupTable | None, disks: Ints, source: Source, _group: int, level: int, *_: object
    ) -> tuple[Ints, Ints, Floats]:
        names = self._cluster.list_names(disks.tolist(), of_machines=source.unit != "disk")
        kind: type[DiskFail | MachineLoss] = DiskFail
        keys: dict[str, object] = {"kind": "disk-fail", "at": "0s"}
        if source.unit != "disk":
            kind, keys["kind"] = MachineLoss, "machine-loss"
        parts: list[tuple[list[str], str | None]]
        blocked_ratio = 0.0
        replace_after = None if source.mean_replace_s == math.inf else f"{max(1, round(source.mean_replace_s))}s"
        if self._spares.takes_servers(source):
            blocked_ratio = max(0.0, 1 - self._spares.count / len(names))
            # Servers beyond the spare ones are replaced at once: their wait for a replacement is blocked repair.
            parts = [(names[: self._spares.count], None), (names[self._spares.count :], "1s")]
            if blocked_ratio < 1 and (gap_ratio := self._displacement.measure_gaps(disks)):
                # Its groups wait for the replacement. The model of displaced data counts that time, where it applies.
                is_displacing = self._displacement.displaces(source)
                blocked_ratio = gap_ratio if is_displacing else 0.0
                parts = [(names, "1s" if is_displacing else replace_after)]
        else:
            parts = [(names, replace_after)]

        def simulate(parts: Sequence[tuple[list[str], str | None]], probe_ns: int) -> Outcome:
            faults: list[Fault] = [
                kind.model_validate({**keys, "replace_after": after, "target": {kind.unit: some, "mode": "all"}})
                for some, after in parts
                if some
            ]
            return self._cluster.simulate(faults, min(self._horizon_ns, probe_ns), keep_repairs=True, table=table)

        outcome = simulate(parts, _PROBE_NS)
        if outcome.open_repairs:
            # Spare servers do not help a group whose one target is full. It waits for the replacement.
            outcome = simulate(parts if blocked_ratio else [(names, replace_after)], _LONG_PROBE_NS)
        self.limits_s.append(outcome.limit_durations_s)
        repairs = outcome.repairs
        assert repairs is not None
        groups, missing, times_ns = repairs
        if level == 1 and outcome.repaired_pieces:
            probed = ProbedRepair(
                source=source,
                outcome=replace(outcome, repairs=None, cross_zone_bytes=self._count_zone_bytes(source, outcome)),
                lost_pieces=int((self._placed.table if table is None else table).arrays.held[disks].sum()),
                first_s=max(0.0, outcome.recovery_mean_s - float(times_ns.mean() - times_ns.min()) / SECOND),
                blocked_ratio=blocked_ratio,
            )
            self.repairs.append(probed)
        return groups, missing, times_ns / SECOND

    def _count_zone_bytes(self, source: Source, probe: Outcome) -> int:
        """Return the bytes of a probe between zones, with those of the pieces that return after the replacement."""
        rule = self._placed.policy.rule
        returns = probe.misplaced and rule is not None and rule.zone is not None and source.mean_replace_s < math.inf
        return probe.cross_zone_bytes + (probe.repaired_bytes if returns else 0)
