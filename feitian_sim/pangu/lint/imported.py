"""Lint checks of what the map of an imported Ceph cluster states, and no run simulates."""

from collections.abc import Iterator

from feitian_sim.kernel.problem import Problem
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.crush.flags import FLAGS, Falsified
from feitian_sim.runtime.lint import KeyPath, LintContext

_MAP: KeyPath = ("pangu", "placement", "map")


def check_unsimulated_settings(scenario: LintContext) -> Iterator[Problem]:
    """Warn of each flag that falsifies results of the scenario, and of stretch mode."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is None or pangu.imported_pools is None:
        return
    map_file = pangu.imported_pools.file
    for name in map_file.flags:
        flag = FLAGS[name]
        if flag.blocked or set(flag.falsified) - (set() if scenario.list_items("load") else {Falsified.REQUESTS}):
            yield scenario.create_problem(
                _MAP,
                f"the cluster has {name} set: {flag.consequence}. A run behaves as if it were unset, and "
                f"`feitian assess` withholds {flag.describe_falsified()}. For the cluster without it, delete it from "
                "`flags` in the map file",
            )
    if map_file.peering is not None:
        yield scenario.create_problem(
            _MAP,
            f"{map_file.peering.describe()}. `feitian assess` counts that among the failures without an outage, and "
            f"withholds {Falsified.REQUESTS}. A run does not simulate it, nor a tiebreaker",
        )
