"""The assumptions below a table of designs."""

from feitian_sim.report.sections.design_table import _tabulate_assumptions
from tests.support.design_tables import create_assessment, create_table


def test_the_reserve_includes_the_smaller_units_that_can_limit_capacity() -> None:
    lines = dict(row.cells for row in _tabulate_assumptions(create_table({"crush": create_assessment()})).rows)
    assert "any one rack or smaller unit is rebuilt" in lines["Capacity"]
