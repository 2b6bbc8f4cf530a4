"""The budget of a search in events, and the behaviours by which it reports the growth of its coverage."""

import json

import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.check.coverage import Behaviours
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.seed_search import search_seeds
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import Fact, FactBus, fact
from feitian_sim.scenario import load
from tests.support.paths import REPOSITORY

_NUWA = REPOSITORY / "scenarios" / "check" / "nuwa.yaml"


@fact("till.opened", canonical=False, detail=True)
class _Opened(Fact):
    server: str


@fact("till.closed", canonical=False, detail=True)
class _Closed(Fact):
    server: str
    error: str


def test_pairs_are_per_process_and_codes_have_no_names_in_them():
    bus, seen = FactBus(lambda: 0), Behaviours()
    bus.observe(seen.create_subscriber)
    assert not bus.wants(_Opened)
    facts = [_Opened("a"), _Opened("b"), _Closed("a", "busy"), _Closed("b", "r0/m1 is down"), _Opened("b")]
    for time_ns, item in enumerate(facts):
        bus.emit_at(time_ns, item)
    assert seen.with_probes({"never": 0, "often": 5}) == {
        ("pair", "till.opened", ""): 0,
        ("pair", "till.closed", "till.opened"): 2,
        ("error", "till.closed", "busy"): 2,
        ("pair", "till.opened", "till.closed"): 4,
        ("probe", "often", "3"): 0,
    }


@pytest.mark.release
def test_the_search_ends_with_the_seed_that_exhausts_the_budget(capsys: pytest.CaptureFixture[str]):
    generator = TrialGenerator(load(_NUWA))
    unobserved = [evaluate_trial(generator, generator.draw_trial(seed)) for seed in range(3)]
    two = unobserved[0].events + unobserved[1].events
    assert search_seeds(generator, 0, None, budget=two).seeds == 2
    assert search_seeds(generator, 0, 1, budget=two).seeds == 1
    found = search_seeds(generator, 0, None, budget=two + 1, coverage=True)
    assert list(found.digests.values()) == [finding.digest for finding in unobserved]
    each = [evaluate_trial(generator, generator.draw_trial(seed), behaviours=True).behaviours for seed in range(3)]
    assert [found.count_behaviours_after(seeds) for seeds in range(4)] == [len(set().union(*each[:n])) for n in range(4)]
    invoke(["check", str(_NUWA), "--budget", str(two + 1), "--double", "0", "--no-shrink", "--json", "-q"])
    document = json.loads(capsys.readouterr().out)
    assert (document["seeds"], document["events"]) == (3, found.events)
    assert document["growth"][0] == {"seeds": 1, "events": unobserved[0].events, "behaviours": len(each[0])}


@pytest.mark.slow
def test_a_budget_ends_the_search_at_the_same_seed_with_any_number_of_jobs():
    generator = TrialGenerator(load(_NUWA))
    alone, together = (search_seeds(generator, 0, None, jobs, budget=12_000) for jobs in (1, 2))
    assert (list(alone.digests.items()), alone.growth) == (list(together.digests.items()), together.growth)
