"""A design whose data is placed once, for all parts of its assessment."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import combinations

import numpy as np

from feitian_sim.experiments.planning.design.unit_losses import UnitLosses
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.pangu.batched.shortfalls import count_incident_pieces, count_python_pieces
from feitian_sim.pangu.batched.table.coarse_rows import count_coarse_pieces, is_scattered, shares_racks
from feitian_sim.pangu.batched.table.layout import Layout
from feitian_sim.pangu.batched.table.weights import ASSESSED_PIECES, ROWS_PER_DISK
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement.cluster_map import ClusterMap
from feitian_sim.pangu.placement.shared_maps import share_maps
from feitian_sim.pangu.risk.low_fill import describe_low_fill
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.expected_repairs import count_dataset_pieces
from feitian_sim.scenario.lint.plugin_limits import DURABILITY_KEYS, find_unassessed, find_unbatched, lacks_bulk_method
from feitian_sim.scenario.platform.batched import BatchedRuns

#: The rows that two servers with common data should share. With fewer, the last replicas of their chunks crowd a few
#: servers, which lengthens the repair: 22 rows made the annual probability of loss 50 % too high.
_ROWS_PER_PAIR = 512


@dataclass
class Design:
    """A scenario with a dataset, and the layout of its run number ``run``.

    The parts of an assessment call ``notify`` before each long step, and append to ``diagnostics``.
    """

    loaded: Loaded
    run: int = 0
    notify: Callable[[str], None] = lambda _: None
    diagnostics: list[Diagnostic] = field(default_factory=list)
    #: The maps of placement groups, which do not depend on the amount of data.
    maps: dict[str, ClusterMap] = field(default_factory=dict, repr=False)
    _resized: dict[int, Design] = field(default_factory=dict, init=False, repr=False)

    @property
    def config(self) -> PanguConfig:
        """The scenario's section ``pangu``. Raises ScenarioError if it has no dataset."""
        scenario = self.loaded.scenario
        if scenario.pangu is None or scenario.pangu.dataset is None:
            raise ScenarioError(f"{self.loaded.path}: there is no data to assess: {scenario.dataset_remedy}")
        return scenario.pangu

    @property
    def unbatched_reason(self) -> str:
        """Why :attr:`runs` is not available, as a clause; empty if it is."""
        problems = find_unbatched(self.loaded.scenario, self.loaded.policies, DURABILITY_KEYS)
        return next((problem.message for problem in problems), "")

    @cached_property
    def runs(self) -> BatchedRuns:
        """The layout, on which losses are simulated. Raises ScenarioError if the data cannot be placed.

        Unless ``pangu.max_pieces`` is stated, the table has only the rows that its repairs need. Its runs have none of
        the user's own faults and controllers.
        """
        if self.config.max_pieces:
            return self._place(self.config.max_pieces)
        runs = self._place(self.coarse_pieces)
        if (needed_pieces := self._count_needed_pieces(runs.layout)) <= self.coarse_pieces:
            return runs
        del runs
        return self._place(needed_pieces)

    def _place(self, max_pieces: int) -> BatchedRuns:
        loaded = self.loaded
        left_out = {problem.key for problem in find_unassessed(loaded.scenario, loaded.policies)}
        loaded = replace(loaded, policies=tuple(part for part in loaded.policies if part.key not in left_out))
        self.notify("placing the data")
        with share_maps(self.maps):
            return BatchedRuns(_update_pangu(loaded, max_pieces=max_pieces), self.run, tables=3, is_assessed=True)

    @cached_property
    def losses(self) -> UnitLosses:
        """The losses of single units on :attr:`runs`, each of which is simulated once."""
        return UnitLosses(self.runs, self.loaded, self.config, self.notify)

    def warn_of_few_rows(self) -> None:
        """Add a warning if a stated ``pangu.max_pieces`` leaves fewer rows than the times of repairs need."""
        max_pieces = self.config.max_pieces
        if max_pieces and max_pieces < (needed_pieces := self._count_needed_pieces(self.runs.layout)):
            message = (
                f"pangu.max_pieces is {max_pieces:,}, but the repair times need {needed_pieces:,}. With fewer rows, "
                "chance overloads some servers, and the times can be too long: remove the key, or raise it"
            )
            self.diagnostics.append(create_warning("too-few-rows", message, subject="pangu.max_pieces"))

    def warn_of_low_fill(self) -> None:
        """Add a warning if the disks are so empty that the results say little about the cluster in use."""
        subject = "loss probabilities, copysets, scatter width and imbalance"
        if warning := describe_low_fill(self.config, self.loaded.scenario.cluster, subject):
            self.diagnostics.append(create_warning("low-fill", warning))

    def refine(self) -> Design:
        """Return the design whose table shows which servers share data: for risks, the survey and the switch.

        It is the design itself, unless its servers have partners that need at least twice the rows to show. A piece costs
        far less to place than to repair. Raises ScenarioError as ``runs`` does.
        """
        return self._refined or self

    @cached_property
    def _refined(self) -> Design | None:
        if self.config.max_pieces or self.unbatched_reason:
            return None
        layout = self.runs.layout
        if self.losses.fills.has_disk_groups or (is_scattered(layout) and not self.loaded.policies):
            return None
        min_pieces = 2 * layout.disks.size
        if layout.weight == 1 or layout.scheme.width == 1 or self._usual_pieces < min_pieces:
            return None
        pieces = min(self._usual_pieces, round(layout.disks.size * _ROWS_PER_PAIR / _count_shared_rows(layout)))
        if pieces < min_pieces:
            return None
        return replace(self, loaded=_update_pangu(self.loaded, max_pieces=pieces))

    @property
    def keeps_listed_fills(self) -> bool:
        """Whether a full disk keeps getting its share as the data grows, as under a hash or with fixed groups.

        A policy that chooses servers for each chunk passes over full ones until the others have caught up.
        """
        policy = self.loaded.create_policy("pangu.placement")
        return bool(policy.has_fixed_groups or policy.computes)

    def forget_listed_fills(self) -> Design:
        """Return the design whose fills decide the capacity: with even ones, unless it :attr:`keeps_listed_fills`."""
        if self.keeps_listed_fills:
            return self
        scenario = self.loaded.scenario
        cluster = scenario.cluster.with_even_fill()
        if cluster is scenario.cluster:
            return self
        return replace(self, loaded=replace(self.loaded, scenario=scenario.model_copy(update={"cluster": cluster})))

    def resize(self, data_bytes: int) -> Design:
        """Return the same design with this much user data. It is placed again, unless it was the last one asked for.

        Unless ``pangu.max_pieces`` is stated, its table has enough rows for fills and outcomes, but not for times.
        """
        assert self.config.dataset is not None
        if data_bytes not in self._resized:
            dataset = self.config.dataset.model_copy(update={"bytes": data_bytes})
            loaded = _update_pangu(self.loaded, dataset=dataset, max_pieces=self.config.max_pieces or self._fill_pieces)
            self._resized = {data_bytes: replace(self, loaded=loaded)}
        return self._resized[data_bytes]

    @property
    def coarse_pieces(self) -> int:
        """The size of a table that suffices unless groups share racks. A small dataset gets a row for each group."""
        if count_dataset_pieces(self.loaded.scenario) <= self._loss_pieces <= ASSESSED_PIECES:
            return self._loss_pieces
        return self._count_coarse_pieces()

    def _count_coarse_pieces(self) -> int:
        policy = self.loaded.create_policy("pangu.placement")
        return min(self._loss_pieces, count_coarse_pieces(self.config, self.loaded.scenario.cluster, policy))

    def _count_needed_pieces(self, layout: Layout) -> int:
        """Return the size of the table for the times of repairs, given a layout of any size; 0 if it has every group."""
        if layout.weight == 1:
            return 0
        if layout.policy.backfills or not shares_racks(layout):
            return self._count_coarse_pieces()
        return max(self._count_coarse_pieces(), min(self._loss_pieces, self._rack_pieces))

    @property
    def _lacks_bulk_method(self) -> bool:
        return lacks_bulk_method(self.loaded.scenario, self.loaded.policies)

    @property
    def _rack_pieces(self) -> int:
        """The size of the table that the loss of a rack needs."""
        cluster = self.loaded.scenario.cluster
        policy = self.loaded.create_policy("pangu.placement")
        return count_incident_pieces(self.config, cluster, policy, units=len(cluster.rack_names))

    @property
    def _usual_pieces(self) -> int:
        # Rebalancers and backfills are planned outside the compiled loop, where further rows are expensive.
        is_planned = self.config.has_rebalancer or self.loaded.create_policy("pangu.placement").backfills
        return max(self._rack_pieces, 0 if is_planned else ASSESSED_PIECES)

    @property
    def _fill_pieces(self) -> int:
        """A policy that Python calls for each piece gets the fewest rows whose noise the estimate of fills can remove."""
        if self._lacks_bulk_method:
            return ROWS_PER_DISK * self.loaded.scenario.cluster.disk_count
        return self._count_coarse_pieces()

    @property
    def _loss_pieces(self) -> int:
        if not self._lacks_bulk_method:
            return self._usual_pieces
        cluster = self.loaded.scenario.cluster
        policy = self.loaded.create_policy("pangu.placement")
        return min(self._usual_pieces, count_python_pieces(self.config, cluster, policy, units=len(cluster.rack_names)))


def _count_shared_rows(layout: Layout) -> float:
    """Return the rows that two servers of a random row share, on average."""
    columns = np.sort(layout.server_of[layout.disks], axis=1).astype(np.int64).T
    pairs = np.concatenate([first * layout.view.count + second for first, second in combinations(columns, 2)])
    counts = np.unique(pairs, return_counts=True)[1]
    return int((counts * counts).sum()) / len(pairs)


def _update_pangu(loaded: Loaded, **values: object) -> Loaded:
    assert loaded.scenario.pangu is not None
    pangu = loaded.scenario.pangu.model_copy(update=values)
    return replace(loaded, scenario=loaded.scenario.model_copy(update={"pangu": pangu}))
