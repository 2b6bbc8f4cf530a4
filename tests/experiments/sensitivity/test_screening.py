"""The search and its sentences, on formulas in place of simulations."""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from random import Random

import pytest

from feitian_sim.experiments.sensitivity.effects import is_beyond_chance, measure_size
from feitian_sim.experiments.sensitivity.findings import find_upsets, find_without_effect, list_unresolved
from feitian_sim.experiments.sensitivity.metric import choose_metric
from feitian_sim.experiments.sensitivity.screening import Probe, Screening
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.scenario import load_text

Formula = Callable[[Mapping[str, float]], float | None]
CAPACITIES = {f"k{number}": Acts.CAPACITY for number in range(60)}


class Formulas:
    """A variant for each formula of the factors of the keys."""

    def __init__(self, formulas: Sequence[Formula]) -> None:
        self.formulas = formulas
        self.runs: set[tuple[Probe, int]] = set()

    def restrict(self, probe: Probe) -> Probe:
        return probe

    def sample(self, probe: Probe, runs: int) -> list[list[float | None]]:
        self.runs |= {(probe, run) for run in range(runs)}
        values = [formula(defaultdict(lambda: 1.0, probe)) for formula in self.formulas]
        return [[value and value * (1 + run / 1000) for run in range(runs)] for value in values]

    def measure(self, probes: Sequence[Probe], runs: int):
        yield []
        return [self.sample(probe, runs) for probe in probes]


def screen(*formulas: Formula, directed=CAPACITIES, undirected=(), max_runs=40) -> Screening:
    simulator = Formulas(formulas)
    screening = Screening(simulator, simulator.sample((), 3), max_runs - 3)
    list(screening.run((), directed, undirected))
    assert len(simulator.runs) == max_runs - screening.remaining <= max_runs
    return screening


@pytest.mark.parametrize(
    "combine",
    [
        pytest.param(lambda first, second: 1 / first + 0.5 / second, id="serial costs"),
        pytest.param(min, id="both bind"),
        pytest.param(lambda first, second: min(first, 1.5 * second), id="one nearly binds"),
        pytest.param(lambda first, second: min(first * second, 1.5), id="either removes the bottleneck"),
        pytest.param(lambda first, second: first if second == 1 else None, id="one loses the metric"),
    ],
)
def test_two_keys_among_sixty_are_found(combine: Callable[[float, float], float | None]) -> None:
    for seed in range(10):
        keys = Random(seed).sample(list(CAPACITIES), 2)
        screening = screen(lambda factors, keys=keys: combine(*(factors[key] for key in keys)))
        assert set(keys) <= set(screening.examined)


def test_effects_of_other_or_unknown_direction_do_not_cancel() -> None:
    directed = {"disk": Acts.CAPACITY, "cpu": Acts.COST, "repair": Acts.THROTTLE}
    screening = screen(
        lambda at: at["disk"] / at["cpu"] / at["repair"] ** 2 * at["a"] / at["b"], directed=directed, undirected="ab"
    )
    assert set(screening.examined) == {*directed, "a", "b"}


def test_a_key_that_matters_is_never_cleared_for_lack_of_runs() -> None:
    keys = {"k3", "k20", "k21", "k59"}
    for max_runs in range(7, 41, 3):
        screening = screen(lambda at: sum(1 / at[key] for key in keys), max_runs=max_runs)
        assert keys <= {*screening.examined, *list_unresolved(screening)}
        assert keys.isdisjoint(find_without_effect(screening))


@pytest.mark.parametrize(("other", "outcomes"), [(3.0, []), (2.0, ["tied"]), (1.5, ["reversed"])])
def test_a_ranking_is_upset_only_by_a_change_that_closes_the_gap(other: float, outcomes: list[str]) -> None:
    screening = screen(lambda at: at["k7"], lambda _: other)
    assert [upset.outcome for upset in find_upsets(screening, "ab")] == outcomes


@pytest.mark.parametrize("runs", [1, 3])
def test_one_in_twenty_differences_of_pure_noise_counts(runs: int) -> None:
    random = Random(1)
    samples = ([random.lognormvariate(0, 0.2) for _ in range(3 + runs)] for _ in range(300))
    assert sum(is_beyond_chance(sample[3:], sample[:3]) for sample in samples) <= 24


def test_pairing_shows_a_small_effect_but_one_lost_chunk_shows_none() -> None:
    assert is_beyond_chance([1.1, 2.21, 4.39], [1.0, 2.0, 4.0])
    assert not is_beyond_chance([1.0], [0.0, 0.0, 0.0])
    assert measure_size([0.998], [0.999], is_share=True) == pytest.approx(measure_size([2], [1]))


LATENCY = "pangu.read_latency_s.p99"
RATE = "pangu.read_bytes_per_s"


@pytest.mark.parametrize(
    ("settings", "latency_s", "metric"),
    [
        (["load[0].clients=4"], 0.1, RATE),
        (["load[0].clients=4", f"expect=[pangu.chunks_lost == 0, {LATENCY} < 1s]"], 0.1, LATENCY),
        (["load[0].arrival={kind: poisson, rate: 1/s}"], 0.1, LATENCY),
        (["load[0].arrival={kind: poisson, rate: 1/s}"], AtLeast(9), RATE),
    ],
)
def test_the_default_metric_is_one_that_settings_can_move(settings: list[str], latency_s: float, metric: str) -> None:
    text = "{name: a, duration: 9s, cluster: {racks: 5, machines_per_rack: 1}, pangu: {dataset: {bytes: 1GB}}}"
    loaded = load_text(text, overrides=["load=[{kind: read}]", *settings])
    runs = [{"pangu.chunks_lost": 0.0, LATENCY: latency_s, RATE: 1e6, "nuwa.leaderless_s.max": 0.2}]
    assert choose_metric(loaded, runs, None) == metric
    with pytest.raises(ScenarioError, match=r"not every run measures pangu\.write_latency_s\.p99"):
        choose_metric(loaded, runs, "pangu.write_latency_s")
