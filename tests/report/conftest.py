"""A results folder of one run, and one of several, made once for all tests of the report."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.report.figure_rules import checking_figures
from tests.support.report.synthetic_results import write_results


@pytest.fixture(scope="module", autouse=True)
def _figures_keep_the_rules() -> Iterator[None]:
    """Every figure that any test of the report draws is held to the rules."""
    with checking_figures():
        yield


@pytest.fixture(scope="session")
def one_run(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Results of one run with its fault-free baseline."""
    return write_results(tmp_path_factory.mktemp("one"))


@pytest.fixture(scope="session")
def five_runs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Results of five runs without a baseline."""
    return write_results(tmp_path_factory.mktemp("five"), runs=5, baseline=False)


@pytest.fixture
def quiet_run(tmp_path: Path) -> Path:
    """Results of a run in which nothing happened."""
    return write_results(tmp_path / "quiet", runs=1, baseline=False, eventful=False)
