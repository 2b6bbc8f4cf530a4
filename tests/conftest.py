"""Fixtures that every test may use, and where published traces are looked for."""

import atexit
import gc
import os
from collections.abc import Callable, Generator
from pathlib import Path
from unittest.mock import Mock

import pytest
from hypothesis import HealthCheck, settings

from feitian_sim.experiments.estimate.pilot import read_resident_bytes
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.jit.compiled import set_compile_mode
from feitian_sim.kernel.memory_limits import MemoryLimit
from feitian_sim.kernel.settings.datasets import datasets
from tests.support.outside_data import skip_without
from tests.support.timing import FakeClock

# A busy machine is no defect of the code: no test fails because of the time that it took.
settings.register_profile("untimed", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("untimed")

# A worker holds a million objects, and at the default thresholds it spends a tenth of its time in scanning them.
gc.set_threshold(100_000, 20, 20)
# For the same reason, skip the collections at its exit.
atexit.register(gc.freeze)
_YOUNG_COLLECTOR = Mock(wraps=gc, collect=lambda: gc.collect(0))
#: A worker collects all garbage when its memory has grown by this much.
_COLLECTION_STEP_BYTES = 250 << 20
_collected_at_bytes = 0

REPOSITORY = Path(__file__).resolve().parents[1]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Make a test independent of the computer's speed. Unlike a fixture, this also covers fixtures of wider scopes."""
    with pytest.MonkeyPatch.context() as patch:
        # Otherwise a slow computer adds lines of progress to a command's output.
        patch.setattr("feitian_sim.cli.progress.monotonic", FakeClock())
        _limit_full_collections(patch)
        # Figures are built and written, but rendering them would take most of the time of many tests.
        if not item.get_closest_marker("rendered"):
            patch.setattr("feitian_sim.report.figures.drawing.builder.Drawing.render_image", lambda *_: b"<svg></svg>")
        if item.get_closest_marker("slow") or item.get_closest_marker("release"):
            return (yield)
        patch.setenv("FEITIAN_COMPILE", "never")
        patch.setattr("feitian_sim.kernel.jit.compiled._import_backend", _reject_compilation)
        with set_compile_mode("never"):
            return (yield)


def pytest_runtest_logfinish() -> None:
    """Free the platforms of finished tests. A platform is full of cycles, and its run hides it from the collector."""
    global _collected_at_bytes
    if read_resident_bytes() > _collected_at_bytes + _COLLECTION_STEP_BYTES:
        gc.collect()
        _collected_at_bytes = read_resident_bytes()


def _limit_full_collections(patch: pytest.MonkeyPatch) -> None:
    """Collect all garbage less often between runs, and not between attempts: it takes a second or more in a worker."""
    patch.setattr("feitian_sim.experiments.runs.single_run._COST_MULTIPLE", 40)
    patch.setattr("feitian_sim.scenario.platform.wiring.gc", _YOUNG_COLLECTOR)


def _reject_compilation() -> None:
    pytest.fail("a test that needs compiled code must have @pytest.mark.slow")


QUEUE = """\
name: queue
question: How long do requests wait for a core?
seed: 7
duration: 20s
cluster: {racks: 2, machines_per_rack: 2, machine: {cores: 1}}
load:
  - {kind: requests, arrival: {kind: poisson, rate: 8/s}, service: {kind: exponential, mean: 100ms}}
expect:
  - hardware.machine_crashes_count == 0
"""


@pytest.fixture
def sim() -> Simulation:
    """A fresh simulation with seed 1."""
    return Simulation(seed=1)


@pytest.fixture(scope="session")
def scenarios() -> Path:
    """The folder of shipped scenarios."""
    return REPOSITORY / "scenarios"


@pytest.fixture
def data_dir(request: pytest.FixtureRequest) -> Path:
    """The folder of outside data. Skips the test unless it has the data sets that the test's `data` mark names."""
    names = [name for mark in request.node.iter_markers("data") for name in mark.args]
    assert names, "name the data sets of feitian_sim/kernel/settings/datasets.toml: @pytest.mark.data(NAME, ...)"
    skip_without([file for name in names for file in datasets()[name].sha256])
    return Path(os.environ["FEITIAN_DATA"])


@pytest.fixture
def limit_memory(monkeypatch: pytest.MonkeyPatch) -> Callable[..., None]:
    """A function that replaces the memory limits of this process by its arguments."""
    return lambda *limits: monkeypatch.setattr(
        "feitian_sim.scenario.lint.batched_limits.read_memory_limits", lambda: limits
    )


@pytest.fixture
def large_machine(limit_memory: Callable[..., None]) -> None:
    """Lets the largest examples pass `feitian lint` on any machine."""
    limit_memory(MemoryLimit(64 << 30, "this machine"))


@pytest.fixture
def queue(tmp_path: Path) -> Path:
    """The file of a scenario that takes milliseconds and has chance in it: requests at the cores of one machine."""
    path = tmp_path / "queue.yaml"
    path.write_text(QUEUE, encoding="utf-8")
    return path
