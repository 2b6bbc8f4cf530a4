"""The table of ``feitian assess --buy-for``: today's cluster, and then each design after its smallest purchase."""

from collections.abc import Iterator
from dataclasses import replace

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.observed import reload
from feitian_sim.experiments.planning.design.variants import list_points, reload_design
from feitian_sim.experiments.planning.purchase.search import Order, PurchaseSearch, PurchaseUnit
from feitian_sim.experiments.planning.table.table import DesignTable
from feitian_sim.experiments.studies.study import Point, Study
from feitian_sim.hardware.prices import price_new_hardware
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.pangu.config.growth import parse_growth
from feitian_sim.pangu.redundancy import is_reencoded
from feitian_sim.scenario import Loaded, ScenarioProblems

#: The first column: today's cluster with today's data.
TODAY = Point((("purchase", "no purchase"),))
#: The name of the only design of a table.
_BOUGHT = "after the purchase"


def create_order(design: Loaded, today: Loaded, time_s: float, unit: PurchaseUnit, reserved_level: str) -> Order:
    """Return what a design must hold in ``time_s``. Raises ScenarioError if its data has no growth."""
    config = Design(design).config
    assert config.dataset is not None
    if config.dataset.growth is None:
        raise ScenarioError(
            f"{design.path}: --buy-for needs the growth of the data: write pangu.dataset.growth, as in 4%/month, "
            "50%/year or 20TB/month"
        )
    needed_bytes = data_bytes = parse_growth(config.dataset.growth).grow(config.dataset.bytes, time_s)
    old_scheme = Design(today).config.scheme
    if is_reencoded(old_scheme, config.scheme):
        # The old copy stays until the new one is complete.
        both_ratio = 1 + config.scheme.data_share_ratio / old_scheme.data_share_ratio
        needed_bytes = max(data_bytes, round(both_ratio * config.dataset.bytes))
    return Order(
        unit=unit,
        data_bytes=data_bytes,
        needed_bytes=needed_bytes,
        reserved_level=reserved_level,
        layouts=design.scenario.runs,
        own=price_new_hardware(today.scenario.cluster, design.scenario.cluster),
    )


def load_first_guess(design: Loaded, order: Order) -> Loaded:
    """Return a design at about the size that it will have. Raises ScenarioError if nothing can be bought for it."""
    search = PurchaseSearch(design, order)
    return reload(design, *search.list_settings(search.first_guess), lint=False)


def warn_of_own_machines(study: Study) -> Iterator[Diagnostic]:
    """Yield a warning if a purchase of machines moves those that a design puts into free slots."""
    for point, variant in study.variants.items():
        added = variant.scenario.cluster.added
        if added and added.into == "free-slots" and added.machines:
            message = (
                "with --buy machines, all machines of cluster.added go to the existing racks, not to free slots. To add "
                "a rack, write cluster.added.racks, or use --buy racks"
            )
            yield create_warning("not-evaluated", message, subject=point.name or "cluster.added.into")


def add_today(study: Study, today: Point) -> Study:
    """Return the study with the design ``today`` once more, as :data:`TODAY`, which gets no purchase."""
    study = replace(study, is_listed=True)
    try:
        return replace(study, variants={TODAY: reload_design(study.variants[today]), **study.variants})
    except ScenarioProblems as error:
        return replace(study, rejected={TODAY: error.problems[0].message, **study.rejected})


def name_columns(table: DesignTable, study: Study, today: Point) -> DesignTable:
    """Return the table of :func:`add_today` with the designs in the order of ``study``, and distinct names."""
    first, *others = table.columns
    order = [dict(point.values) for point in list_points(study, today)]
    others.sort(key=lambda column: order.index(column.axes))
    if not study.axes:
        others = [replace(column, label=_BOUGHT, name=_BOUGHT) for column in others]
    name = first.name
    while any(name in (column.label, column.name) for column in others):
        name += ", today"
    return replace(table, columns=(replace(first, label=name, name=name, axes=dict(today.values)), *others))
