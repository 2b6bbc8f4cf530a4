"""Properties of YCSB, and which records its operations use."""

from collections import Counter
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.kernel import ScenarioError, Stream
from feitian_sim.services.ots.loads.config import CORE, YcsbLoad
from feitian_sim.services.ots.loads.property_file import list_unfollowed, read_properties
from feitian_sim.services.ots.loads.record_choice import Ranges, RecordChooser, compute_zipf_rank
from feitian_sim.services.ots.records import compute_fnv_hash


def _load(**said: Any) -> YcsbLoad:
    return YcsbLoad.model_validate({"kind": "ycsb", "clients": 1, **said})


@pytest.mark.data("ycsb")
@pytest.mark.parametrize("name", sorted(CORE))
def test_core_workloads_are_those_of_the_property_files(name: str, data_dir: Path) -> None:
    """All but the counts, which the files have for a first try."""
    text = (data_dir / "kv_workloads" / f"ycsb_workload{name}.properties").read_text()
    found = dict(read_properties(name, text).keys)
    assert found.pop("recordcount") == found.pop("operationcount") == 1000
    assert _load(file="x").resolve_properties(found) == _load(workload=name).resolve_properties({})


def test_the_scenario_goes_before_the_file() -> None:
    """As properties on YCSB's command line do."""
    text = "# a comment\n\nrecordcount = 5\nreadproportion=0.5\nupdateproportion=0.5\n"
    found = _load(file="x", recordcount=7, updateproportion=0.5).resolve_properties(read_properties("x", text).keys)
    assert (found.recordcount, found.readproportion, found.updateproportion) == (7, 0, 0.5)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a\n", "f:1: 'a' is not property=value"),
        ("\nthreads=3\n", "f:2: 'threads' is no core property of YCSB; did you mean threadcount?"),
        ("threadcount=0\n", "f:1: threadcount "),
        ("dotransactions=false\n", "f:1: dotransactions=false only loads the table"),
        ("fieldcount=ten\n", "f:1: fieldcount must be a whole number; found 'ten'"),
        ("requestdistribution=hotspot\n", "f:1: requestdistribution "),
        ("workload=site.ycsb.workloads.TimeSeriesWorkload\n", "f:1: only CoreWorkload is known"),
    ],
)
def test_a_wrong_property_is_named_with_its_line(text: str, message: str) -> None:
    """And what would be right."""
    with pytest.raises(ScenarioError) as caught:
        read_properties("f", text)
    assert str(caught.value).startswith(message)


@pytest.mark.parametrize(
    "phrase", [{"workload": "g"}, {"workload": "a", "file": "x"}, {"readproportion": 0, "updateproportion": 0}]
)
def test_wrong_loads_are_rejected(phrase: dict[str, Any]) -> None:
    """When the scenario is read."""
    with pytest.raises(ValueError):
        _load(**phrase)


def test_java_has_several_ways_to_write_a_property() -> None:
    text = "! a comment\nfieldcount: 3\nfieldlength 7\ntable = user\\\n   data\ncolumnfamily=\n"
    assert read_properties("f", text).keys == {"fieldcount": 3, "fieldlength": 7, "table": "userdata"}


@pytest.mark.parametrize(
    ("text", "unfollowed"),
    [
        ("threadcount=1\ninsertstart=0\ninsertcount=1000\nfieldlengthdistribution=constant\ntarget=0", []),
        ("hotspotdatafraction=0.2\nmeasurementtype=raw\nhistogram.buckets=1000\nmaxscanrate=0\nhtrace.x=1", []),
        ("scanlengthdistribution=zipfian", []),
        ("scanlengthdistribution=zipfian\nscanproportion=1", ["scanlengthdistribution=zipfian"]),
        ("threadcount=8\ntarget=100", ["threadcount=8", "target=100"]),
        ("recordcount=5000\ninsertstart=10\ninsertcount=20", ["recordcount=5000", "insertstart=10", "insertcount=20"]),
        ("fieldlengthdistribution=zipfian", ["fieldlengthdistribution=zipfian"]),
        ("zeropadding=40\nfieldnameprefix=f\nmongodb.url=x", ["zeropadding=40", "fieldnameprefix=f", "mongodb.url"]),
    ],
)
def test_a_property_is_named_only_if_it_would_change_the_load(text: str, unfollowed: list[str]) -> None:
    file, load = read_properties("f", text), _load(file="f")
    assert list(dict(list_unfollowed(file, load, load.resolve_properties(file.keys), 1, 1000))) == unfollowed


def test_a_run_follows_the_table_and_the_time_limit_of_a_file(tmp_path: Path) -> None:
    (tmp_path / "w").write_text("table=orders\nthreadcount=4\nmaxexecutiontime=2\nreadproportion=1\nupdateproportion=0\n")
    (tmp_path / "s.yaml").write_text(
        "name: tables\nduration: 20s\n"
        "cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: ssd-1tb}}\n"
        "pangu: {dataset: {bytes: 64MiB, file_size: 16MiB}}\n"
        "fuxi: {}\nots: {workers: 2, tables: [{name: orders, records: 1000}]}\n"
        "load: [{kind: ycsb, name: users, file: w, arrival: {kind: constant, rate: 10/s}}]\n"
    )
    with pytest.warns(feitian_sim.ScenarioWarning, match="users does not follow threadcount=4 in w: its arrivals wait"):
        results = feitian_sim.run(tmp_path / "s.yaml", output=tmp_path / "out")
    assert results.metrics["ots.latency_s.count"] == pytest.approx(20, abs=1)


def test_ranks_follow_zipfs_law() -> None:
    """The first ranks exactly; ranks up to a million have the share that the sum of 1 / n^0.99 gives them."""
    total = 26.46902820178302
    assert compute_zipf_rank(0.999 / total) == 0
    assert compute_zipf_rank(1.001 / total) == 1
    share, step = 0.0, 0
    for exponent in range(1, 7):
        step, last = 10**exponent, step
        share += sum(1 / rank**0.99 for rank in range(last + 1, step + 1)) / total
        # The closed form is exact at both ends only.
        assert abs(compute_zipf_rank(share) / step - 1) < 0.25


def _drawn(chooser: RecordChooser, count: int) -> Counter[int]:
    draws = Stream(7)
    return Counter(chooser.choose(draws, count) for _ in range(20_000))


def test_zipfian_scatters_popular_records() -> None:
    """The most popular record is where YCSB's hash of rank 0 puts it, and has 1 / 26.47 of the requests at least."""
    found = _drawn(RecordChooser("zipfian", 1000, 0), 1000)
    ((record, times),) = found.most_common(1)
    assert record == compute_fnv_hash(0) % 1000
    assert 0.034 < times / 20_000 < 0.044


def test_latest_prefers_new_records() -> None:
    """Half as often the second newest, and so on; a record that is inserted later becomes the newest."""
    chooser = RecordChooser("latest", 1000, 0)
    found = _drawn(chooser, 1000)
    assert found.most_common(1)[0][0] == 999
    assert 1.7 < found[999] / found[998] < 2.4
    assert _drawn(chooser, 1001).most_common(1)[0][0] == 1000


def test_records_that_are_not_inserted_yet_are_not_chosen() -> None:
    """Zipfian draws among all that will be there."""
    found = _drawn(RecordChooser("zipfian", 100, 50), 120)
    assert max(found) == 119
    assert max(_drawn(RecordChooser("uniform", 100, 50), 120)) == 99


def test_sequential_gives_each_process_ranges_of_its_own() -> None:
    """Ten for each; all records once, in order in each range, then from the start again."""
    ranges = Ranges(2000, 2)
    taken = [ranges.take(process) for _ in range(100) for process in (0, 1)]
    assert taken[::2] == list(range(100))
    assert taken[1::2] == list(range(100, 200))
    # The first process is slow: the second one continues with what no process has had.
    assert [ranges.take(1) for _ in range(1800)] == list(range(200, 2000))
    assert ranges.take(1) == 0


def test_a_scan_leaves_out_what_it_has_read() -> None:
    """The next one starts behind it, or in the next range."""
    ranges = Ranges(100, 1)
    places = []
    for _ in range(4):
        places.append(ranges.take(0))
        ranges.skip(0, 3)
    assert places == [0, 4, 8, 10]
