"""The page caches of chunk servers, against a plain LRU cache and hand calculations."""

from collections import OrderedDict
from random import Random

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.chunkserver.page_cache import RangeCache
from feitian_sim.scenario import build, load_text

BOTH_MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])
READS = "kind: read, start: 1s, arrival: {kind: poisson, rate: 100/s}"
ZIPF = "popularity: {kind: zipf, exponent: 0.9}"


def describe(pangu: str, loads: str, more: str = "duration: 21s") -> str:
    """Return a scenario in which each of three servers stores all of 1,000 files of 1 MB."""
    return f"""
name: cached
cluster: {{racks: 3, machines_per_rack: 1, machine: {{disks: 4, nic: 25Gbit/s}}}}
pangu: {{dataset: {{bytes: 1GB, file_size: 1MB}}, {pangu}}}
load: [{loads}]
{more}
"""


def run(*parts: str):
    return build(load_text(describe(*parts))).run()


def use_items(cache: OrderedDict, capacity: int, items: list) -> int:
    hits = sum(cache.pop(item, 0) for item in items)
    cache.update(dict.fromkeys(items, 1))
    while len(cache) > capacity:
        cache.popitem(last=False)
    return hits


@pytest.mark.parametrize("capacity", [1, 20, 150])
def test_ranges_are_cached_as_single_bytes_would_be(capacity):
    random, ranges, plain = Random(capacity), RangeCache(capacity), OrderedDict()
    for _ in range(3000):
        chunk, start = random.randrange(3), random.randrange(80)
        end = start + random.choice((1, 3, 30))
        assert ranges.use(chunk, start, end) == use_items(plain, capacity, [(chunk, at) for at in range(start, end)])


@pytest.mark.slow
@BOTH_MODELS
@pytest.mark.parametrize(("size", "exponent", "files"), [("", 0.5, 400), ("read_size: 4KiB, class: online", 0.9, 50)])
def test_the_hit_rate_is_that_of_a_real_lru_cache_from_the_start(model, size, exponent, files):
    plain, accesses = (
        OrderedDict(),
        Random(1).choices(range(1000), [rank**-exponent for rank in range(1, 1001)], k=50_000),
    )
    expected = sum(use_items(plain, files, [file]) for file in accesses) / len(accesses)
    load = f"{{{READS}, popularity: {{kind: zipf, exponent: {exponent}}}, {size}}}"
    metrics = run(f"model: {model}, page_cache: {files}MB", load).metrics
    assert metrics["pangu.cache_hits_ratio"] == pytest.approx(expected, abs=0.035)
    assert metrics["pangu.read_latency_s.mean"] == pytest.approx((1 - expected) * (0.0136 if size else 0.021), rel=0.15)


@pytest.mark.slow
@BOTH_MODELS
def test_written_files_are_cached_and_displace_others(model):
    writes = "{kind: write, name: new, file_size: 10MB, arrival: {kind: poisson, rate: 5/s}}"
    pangu = f"model: {model}, page_cache: 400MB"
    fresh = run(pangu, f"{writes}, {{{READS}, over: new, read_size: 4KiB}}", "duration: 5s")
    assert fresh.metrics["pangu.cache_hits_ratio"] == 1
    # 1000 (1 - exp(-t / 30)) + 50 t = 400 gives t = 4.96 s.
    assert run(pangu, f"{writes}, {{{READS}}}").metrics["pangu.cache_hits_ratio"] == pytest.approx(0.152, abs=0.03)


@pytest.mark.slow
@pytest.mark.parametrize("model", [pytest.param("explicit", marks=pytest.mark.slow), "batched"])
@pytest.mark.parametrize(
    ("fault", "hit_ratio"), [("process-kill, restart_after: 1s", 0.9), ("machine-crash, duration: 1s", 0)]
)
def test_only_a_crash_of_the_machine_empties_its_cache(model, fault, hit_ratio):
    faults = f"faults: [{{kind: {fault}, at: 1s, target: {{role: pangu.chunkserver, mode: all}}}}]"
    load = "{kind: read, start: 50s, read_size: 4KiB, arrival: {kind: poisson, rate: 40/s}}"
    metrics = run(f"model: {model}, page_cache: 900MB", load, f"duration: 1m\n{faults}").metrics
    assert metrics["pangu.cache_hits_ratio"] == pytest.approx(hit_ratio, abs=0.05)


@pytest.mark.slow
def test_a_cold_cache_of_the_batched_model_fills_again():
    """Each server reads 33 MB/s of its 1 GB, so its hit rate is 1 - exp(-t / 30 s): 0.57 on average in the first 60 s."""
    faults = "faults: [{kind: machine-crash, duration: 1s, at: 1s, target: {role: pangu.chunkserver, mode: all}}]"
    load = "{kind: read, start: 50s, arrival: {kind: poisson, rate: 100/s}}"
    metrics = run("model: batched, page_cache: 900MB", load, f"duration: 110s\nsample_every: 1s\n{faults}").metrics
    assert metrics["pangu.cache_hits_ratio"] == pytest.approx(0.57, abs=0.04)


@pytest.mark.slow
def test_weighted_rows_leave_the_hit_rate_as_it_is():
    """The table holds one and a half of the 24 files."""
    load = f"{{{READS}, read_size: 4KiB, {ZIPF}}}"
    dataset = "pangu.dataset={bytes: 2400MB, file_size: 100MB}", "pangu.chunk_size=1MB"
    text = describe("model: batched, page_cache: 600MB", load)
    single, weighted = (
        build(load_text(text, overrides=[*dataset, f"pangu.max_pieces={pieces}"])).run().metrics for pieces in (7200, 450)
    )
    assert weighted["pangu.row_weight_count"] == 16
    assert weighted["pangu.cache_hits_ratio"] == pytest.approx(single["pangu.cache_hits_ratio"], abs=0.01)


@pytest.mark.parametrize(
    ("pangu", "popularity", "warning"),
    [
        ("", ZIPF, "set pangu.page_cache"),
        ("page_cache: 2GB", "", None),
        ("page_cache: 0B", ZIPF, None),
        ("page_cache: 100MB", ZIPF, None),
        ("", "", None),
    ],
)
def test_lint_advises_a_cache_for_skewed_reads(pangu, popularity, warning):
    warnings = [str(problem) for problem in load_text(describe(pangu, f"{{{READS}, {popularity}}}")).warnings]
    assert [warning in text for text in warnings if "cache" in text] == ([True] if warning else [])


def test_a_cache_must_fit_into_memory():
    with pytest.raises(ScenarioError, match="the cache of one server"):
        load_text(describe("page_cache: 10TB", f"{{{READS}}}"))
