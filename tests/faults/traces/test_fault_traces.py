"""Traces: every row is accounted for, and fires where the documented mapping says."""

import gzip
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.faults.traces.formats import TraceConfig
from feitian_sim.faults.traces.replay import TraceReading, check_trace, read_trace
from feitian_sim.faults.traces.rows import parse_instant_ns
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import HOUR, MINUTE, SECOND, ScenarioError

CLUSTER = ClusterConfig(racks=10, machines_per_rack=10)
COLUMNS = {"time": "when", "rack": "rack", "machine": "box", "disk": "slot"}


def reading(folder: Path, text: str, unit: Any = "disk", cluster: ClusterConfig = CLUSTER, **fields: Any) -> TraceReading:
    (folder / "t.csv").write_text(text)
    config = TraceConfig.model_validate({"file": "t.csv", "columns": COLUMNS, "time_format": "seconds", **fields})
    return read_trace(config, unit, cluster, folder)


#: Alibaba's 2982 rack ids name 3039 racks: 57 ids occur in a second room.
PUBLISHED = pytest.mark.parametrize(
    ("trace_format", "row_count", "rack_count"),
    [("hpc-alpine", 2222, 39), ("hpc-campaign", 1389, 16), ("alibaba-ssd", 6244, 3039), ("lanl", 14950, 7)],
)


def published(data_dir: Path, cluster: ClusterConfig = CLUSTER, **fields: Any) -> TraceReading:
    unit: Any = "machine" if fields["format"] == "lanl" else "disk"
    return read_trace(TraceConfig.model_validate(fields), unit, cluster, None, [data_dir])


@pytest.mark.slow
@pytest.mark.data("alibaba_ssd_tickets", "hpc_disk_failures", "lanl_node_failures")
@PUBLISHED
def test_kept_and_dropped_add_up_to_the_published_count(
    data_dir: Path, trace_format: str, row_count: int, rack_count: int
) -> None:
    read = published(data_dir, format=trace_format)
    assert read.rows == row_count
    assert len(read.injections) + sum(read.dropped.values()) == row_count
    assert read.injections
    assert [injection.time_ns for injection in read.injections] == sorted(
        injection.time_ns for injection in read.injections
    )


@pytest.mark.slow
@pytest.mark.data("alibaba_ssd_tickets", "hpc_disk_failures", "lanl_node_failures")
@PUBLISHED
def test_a_cluster_with_room_gives_each_published_rack_its_own(
    data_dir: Path, trace_format: str, row_count: int, rack_count: int
) -> None:
    wide = ClusterConfig(racks=4000, machines_per_rack=1)
    read = published(data_dir, wide, format=trace_format, start=None, length="20years", where={})
    assert len(read.injections) == row_count
    assert len({injection.target.split("/")[0] for injection in read.injections}) == rack_count


@pytest.mark.data("hpc_disk_failures")
def test_two_windows_share_the_whole_of_alpine(data_dir: Path) -> None:
    first = published(data_dir, format="hpc-alpine", start="2019-01-01T00:00:00-0500", length="365d")
    second = published(data_dir, format="hpc-alpine", start="2020-01-01T00:00:00-0500", length="366d")
    assert len(first.injections) + len(second.injections) == 2222
    assert first.dropped == {"after the window": len(second.injections)}


@pytest.mark.data("hpc_disk_failures")
def test_cut_keeps_the_rate_of_a_disk(data_dir: Path) -> None:
    whole = published(data_dir, format="hpc-alpine", length="2years")
    cut = published(data_dir, format="hpc-alpine", length="2years", fit="cut")
    # 10 of 39 racks, 8 of 8 enclosures, 12 of 106 slots.
    expected = len(whole.injections) * 10 / 39 * 12 / 106
    assert abs(len(cut.injections) - expected) < 3.3 * expected**0.5


@pytest.mark.data("alibaba_ssd_tickets")
def test_cut_of_serial_numbers_is_rejected(data_dir: Path) -> None:
    with pytest.raises(ScenarioError, match="write fit: fold"):
        published(data_dir, format="alibaba-ssd", fit="cut")


def test_fold_numbers_by_first_appearance_and_moves_on_each_time_round(tmp_path: Path) -> None:
    cluster = ClusterConfig.model_validate({"racks": 2, "machines_per_rack": 2, "machine": {"disks": 2}})
    text = "when,rack,box,slot\n1,z,9,5\n2,a,9,5\n3,q,9,5\n4,z,8,7\n5,z,8,6\n6,z,8,5\n"
    targets = [injection.target for injection in reading(tmp_path, text, cluster=cluster).injections]
    assert targets == ["r0/m0/d0", "r1/m0/d0", "r0/m1/d0", "r0/m1/d0", "r0/m1/d1", "r0/m1/d0"]


def test_the_window_moves_no_failure(tmp_path: Path) -> None:
    text = "when,rack,box,slot\n1,z,9,5\n2,a,9,5\n"
    late = reading(tmp_path, text, start="2")
    assert [(injection.time_ns, injection.target) for injection in late.injections] == [(0, "r1/m0/d0")]
    assert late.dropped == {"before the window": 1}


def test_cut_keeps_the_lowest_numbers(tmp_path: Path) -> None:
    cluster = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 9, "machine": {"disks": 2}})
    text = "when,rack,box,slot\n1,2,1,3\n2,10,1,3\n3,2,1,20\n4,2,1,100\n"
    read = reading(tmp_path, text, cluster=cluster, fit="cut")
    assert [injection.target for injection in read.injections] == ["r0/m0/d0", "r0/m0/d1"]
    assert read.dropped == {"beyond the cluster": 2}


def test_what_fires_after_the_run_is_counted(tmp_path: Path) -> None:
    (tmp_path / "t.csv").write_text("when,rack,box,slot\n1,a,1,1\n5,a,1,1\n")
    config = TraceConfig.model_validate({"file": "t.csv", "columns": COLUMNS, "time_format": "seconds"})
    read = read_trace(config, "disk", CLUSTER, tmp_path, end_ns=5 * SECOND)
    assert read.dropped == {"after the end of the run": 1}


def test_time_scale_stretches_instants_and_down_times(tmp_path: Path) -> None:
    text = "when,rack,box,slot,down\n10,a,1,1,2\n"
    read = reading(tmp_path, text, unit="machine", time_scale=0.5, columns={**COLUMNS, "down_minutes": "down"})
    assert read.injections[0].time_ns == 5 * SECOND
    assert read.injections[0].duration_ns == MINUTE


def test_where_drops_with_the_reason(tmp_path: Path) -> None:
    text = "when,rack,box,slot,act\n1,a,1,1,cycle\n2,a,1,2,replacement\n"
    read = reading(tmp_path, text, where={"act": ["replacement"]})
    assert read.dropped == {"act is cycle": 1}
    assert [injection.target for injection in read.injections] == ["r0/m0/d1"]


def test_a_row_that_is_left_out_need_not_say_what_failed(tmp_path: Path) -> None:
    """The published trace of LANL names no nodes for one of its systems."""
    text = "when,rack,box,slot\n1,17,,\n2,20,1,1\n"
    assert reading(tmp_path, text, where={"rack": ["20"]}).dropped == {"rack is 17": 1}


@pytest.mark.parametrize(
    ("row", "says"),
    [
        ("yesterday,a,1,1", "t.csv:3: 'yesterday' is not a time: 86400.5 would be"),
        ("1,a,1", "t.csv:3: 3 cells found, 4 needed"),
        ("1,a,,1", "t.csv:3: column 'box' is blank"),
        ("nan,a,1,1", "t.csv:3: 'nan' is not a time"),
    ],
)
def test_a_row_that_does_not_parse_is_named_by_line(tmp_path: Path, row: str, says: str) -> None:
    text = f"when,rack,box,slot\n1,a,1,1\n{row}\n"
    with pytest.raises(ScenarioError) as caught:
        reading(tmp_path, text)
    assert says in str(caught.value)
    assert "on_bad_row: drop" in str(caught.value)
    dropped = reading(tmp_path, text, on_bad_row="drop")
    assert dropped.dropped == {"does not parse": 1}
    assert len(dropped.injections) == 1


@pytest.mark.parametrize(
    ("content", "says"),
    [
        (b"", "the file is empty"),
        (b"when,rack\n", "there is no column 'box', 'slot'"),
        (b"\x89PNG\r\n\x1a\n" + bytes(range(32)) * 9, "this is no text file"),
    ],
)
def test_a_file_that_is_no_trace_is_rejected(tmp_path: Path, content: bytes, says: str) -> None:
    (tmp_path / "t.csv").write_bytes(content)
    config = TraceConfig.model_validate({"file": "t.csv", "columns": COLUMNS, "time_format": "seconds"})
    with pytest.raises(ScenarioError, match=says):
        read_trace(config, "disk", CLUSTER, tmp_path)


def test_a_cut_off_gz_is_rejected(tmp_path: Path) -> None:
    whole = gzip.compress(b"when,rack,box,slot\n" + b"1,a,1,1\n" * 5000)
    (tmp_path / "t.csv.gz").write_bytes(whole[: len(whole) // 2])
    config = TraceConfig.model_validate({"file": "t.csv.gz", "columns": COLUMNS, "time_format": "seconds"})
    with pytest.raises(ScenarioError, match="cannot be read to its end"):
        read_trace(config, "disk", CLUSTER, tmp_path)


def test_a_missing_trace_says_what_it_is_and_where_it_is_published(tmp_path: Path) -> None:
    message = check_trace(TraceConfig(format="hpc-alpine"), tmp_path, [tmp_path])[0]
    for part in ("hpc_disk_failures/alpine_2019-2020.csv.gz", "10.13139/OLCF/2441482", "--data", "FEITIAN_DATA"):
        assert part in message


def test_times_are_exact() -> None:
    winter, summer = (
        parse_instant_ns("2019-03-10T01:30:00-0500", "iso"),
        parse_instant_ns("2019-03-10T03:30:00-0400", "iso"),
    )
    assert summer - winter == HOUR
    assert parse_instant_ns("6/21/2005 11:00", "us") - parse_instant_ns("6/21/2005 10:54", "us") == 6 * MINUTE
    assert parse_instant_ns("0.000000001", "seconds") == 1


# When a trace starts, and what of it falls into a run


FIRST = "2005-05-11T13:36:43"
LATER = "2005-05-12T00:00:00"


@pytest.mark.parametrize(
    ("time_format", "first", "later"),
    [
        ("seconds", "1115818603", "1115856000"),
        ("milliseconds", "1115818603000", "1115856000000"),
        ("microseconds", "1115818603000000", "1115856000000000"),
        ("iso", FIRST, LATER),
        ("iso", f"{FIRST}-0500", f"{LATER}-0500"),
        ("iso", FIRST, "2005-05-12"),
        ("us", "5/11/2005 13:36:43", "5/12/2005"),
    ],
)
def test_a_trace_starts_at_midnight_before_its_first_row(
    tmp_path: Path, time_format: str, first: str, later: str
) -> None:
    text = f"when,rack,box,slot\n{later},a,1,1\n{first},a,1,2\n"
    read = reading(tmp_path, text, time_format=time_format)
    assert [injection.time_ns for injection in read.injections] == [13 * HOUR + 36 * MINUTE + 43 * SECOND, 24 * HOUR]


@pytest.mark.parametrize("start", ["1115856000", "2005-05-12"])
def test_a_start_is_written_as_in_the_trace_or_as_a_date(tmp_path: Path, start: str) -> None:
    read = reading(tmp_path, "when,rack,box,slot\n1115856060,a,1,1\n", start=start)
    assert [injection.time_ns for injection in read.injections] == [MINUTE]


@pytest.mark.parametrize(
    ("time_format", "time", "says"),
    [
        ("iso", "1112121212345", "for a number write time_format: seconds, milliseconds"),
        ("seconds", "1112121212345", "are after the year 5000"),
    ],
)
def test_a_number_of_another_unit_is_not_taken_for_a_time(tmp_path: Path, time_format: str, time: str, says: str) -> None:
    with pytest.raises(ScenarioError, match=says):
        reading(tmp_path, f"when,rack,box,slot\n{time},a,1,1\n", time_format=time_format)


def _nothing(tmp_path: Path, **fields: Any) -> str:
    (tmp_path / "t.csv").write_text("when,rack,box,slot\n1115818603,a,1,1\n1115856000,a,1,2\n")
    config = TraceConfig.model_validate({"file": "t.csv", "columns": COLUMNS, "time_format": "seconds", **fields})
    with pytest.raises(ScenarioError) as rejected:
        read_trace(config, "disk", CLUSTER, tmp_path, end_ns=HOUR)
    return str(rejected.value)


def test_a_trace_of_which_nothing_fires_in_the_run_is_rejected(tmp_path: Path) -> None:
    """With the rows, their span, the length of the run, and remedies that are right."""
    reported = _nothing(tmp_path)
    for part in ("t.csv: none of its 2 rows", "from 1115818603 to 1115856000", "lasts 1h", "duration: 14h"):
        assert part in reported
    assert 'trace.start: "1115818603"' in reported
    assert 'trace.start: "1115856000"' in _nothing(tmp_path, start="1115820000")
    for remedy in ({"start": "1115818603"}, {"start": "1115856000"}):
        config = TraceConfig.model_validate({"file": "t.csv", "columns": COLUMNS, "time_format": "seconds", **remedy})
        assert read_trace(config, "disk", CLUSTER, tmp_path, end_ns=HOUR).injections
    config = TraceConfig.model_validate({"file": "t.csv", "columns": COLUMNS, "time_format": "seconds"})
    assert read_trace(config, "disk", CLUSTER, tmp_path, end_ns=14 * HOUR).injections


def test_a_trace_without_rows_or_without_wanted_ones_is_rejected(tmp_path: Path) -> None:
    assert "2 rack is a" in _nothing(tmp_path, where={"rack": ["b"]})
    with pytest.raises(ScenarioError, match="there are no rows"):
        reading(tmp_path, "when,rack,box,slot\n")


def test_a_column_that_the_fault_does_not_read_is_not_demanded(tmp_path: Path) -> None:
    """A machine that crashes needs no disk, neither the column nor its cells; what has no end needs no time of it."""
    columns = {**COLUMNS, "down_minutes": "down"}
    assert reading(tmp_path, "when,rack,box,down\n1,a,1,5\n", unit="machine", columns=columns).injections
    (tmp_path / "t.csv").write_text("when,rack,box,slot\n1,a,1,1\n")
    config = TraceConfig.model_validate({"file": "t.csv", "columns": columns, "time_format": "seconds"})
    assert read_trace(config, "disk", CLUSTER, tmp_path, ends=False).injections


def test_missing_columns_are_named_at_once_with_the_nearest(tmp_path: Path) -> None:
    text = r"no column 'when', 'slot' .*did you mean 'Whn' for 'when', 'slots' for 'slot'"
    with pytest.raises(ScenarioError, match=text):
        reading(tmp_path, "Whn,rack,box,slots\n1,a,1,1\n")


def test_the_mark_that_spreadsheets_write_is_no_part_of_a_name(tmp_path: Path) -> None:
    assert reading(tmp_path, "\ufeffwhen,rack,box,slot\n1,a,1,1\n").injections


@pytest.mark.slow
@pytest.mark.data("grid5000_availability")
def test_nodes_of_grid5000_fail_from_the_day_of_the_first_row_on(data_dir: Path) -> None:
    """Its times are seconds since 1970."""
    fields = {
        "file": "grid5000_availability/site7_c1.csv.gz",
        "columns": {"time": "start_unix_s", "machine": "node_name"},
        "time_format": "seconds",
        "where": {"event_type": ["0"]},
    }
    read = read_trace(TraceConfig.model_validate(fields), "machine", CLUSTER, None, [data_dir])
    assert read.rows == 42285
    assert 0 <= read.injections[0].time_ns < 48 * HOUR
