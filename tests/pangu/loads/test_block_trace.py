"""Block traces: the three formats, the account of their rows, and their replay on random access files."""

from pathlib import Path
from typing import Any

import pytest

from feitian_sim.kernel import MILLISECOND, SECOND, ScenarioError
from feitian_sim.scenario import build, load
from feitian_sim.workloads.traces.block_io import BlockRequest
from feitian_sim.workloads.traces.reading import BlockReading, Selection, read_block_requests

CHUNK = 64 << 20
#: A Windows file time in February 2007, and a second of it.
T0, TICKS = 128166372000000000, 10**7
MSR = f"""\
{T0},hm,0,Read,{100 * CHUNK + 512},1024,9
{T0 + TICKS // 4},hm,1,Write,4096,8192,9
{T0 + TICKS},hm,0,Write,{8 * CHUNK - 512},1024,9
{T0 + TICKS},hm,0,Read,0,0,9
{T0 + 2 * TICKS},hm,0,Read,{8 * CHUNK},512,9
{T0 + 60 * TICKS},hm,0,Read,{50 * CHUNK},512,9
"""
CELL = """
name: blocks
duration: 10s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1, disk: ssd-constant}, clients: {machines: 1}}
pangu: {}
load: [{kind: block-trace, name: disks, format: msr, file: trace.csv}]
"""


def read(folder: Path, format_name: str, *texts: str, keep_going: bool = False, **selection: Any) -> BlockReading:
    paths = [folder / f"{number}.csv" for number in range(len(texts))]
    for path, text in zip(paths, texts, strict=True):
        path.write_text(text)
    return read_block_requests(format_name, paths, Selection(**selection), CHUNK, keep_going=keep_going)


class Replay:
    """A run of ``CELL``, with its facts by kind."""

    def __init__(self, folder: Path, *settings: str, trace: str = MSR) -> None:
        (folder / "trace.csv").write_text(trace)
        (folder / "cell.yaml").write_text(CELL)
        platform = build(load(folder / "cell.yaml", list(settings)))
        self.operations: list[tuple[int, Any]] = []
        self.reads: list[Any] = []
        subscribe = platform.sim.facts.subscribe
        subscribe("pangu.operation", lambda now_ns, fact: self.operations.append((now_ns, fact)) if fact.load else None)
        subscribe("pangu.blocks_read", lambda _, fact: self.reads.append(fact))
        self.result = platform.run()
        self.skipped = self.result.tables.lookup("workloads.mix_dropped", "reason", "rows")
        self.requests = [(fact.start_ns // MILLISECOND, fact.op, fact.size_bytes) for _, fact in self.operations]
        assert all(fact.ok for _, fact in self.operations)


def test_msr_rows_are_timed_from_the_first(tmp_path: Path) -> None:
    trace = read(tmp_path, "msr", MSR, limit=3)
    assert list(trace.requests) == [
        BlockRequest(0, "hm_0", "read", 100 * CHUNK + 512, 1024),
        BlockRequest(250 * MILLISECOND, "hm_1", "write", 4096, 8192),
        BlockRequest(SECOND, "hm_0", "write", 8 * CHUNK - 512, 1024),
    ]
    assert trace.chunks == {"hm_0": {7: 0, 8: 1, 100: 2}, "hm_1": {0: 0}}
    assert (trace.account.rows, trace.account.dropped) == (6, {"has no bytes": 1, "beyond the limit of requests": 2})


def test_mqsim_counts_sectors_and_zero_is_a_write(tmp_path: Path) -> None:
    assert list(read(tmp_path, "mqsim", "1000 4 10 16 0\n1500 3 2 1 1\n").requests) == [
        BlockRequest(0, "4", "write", 5120, 8192),
        BlockRequest(500, "3", "read", 1024, 512),
    ]


def test_cloudphysics_requests_are_spread_over_their_second(tmp_path: Path) -> None:
    text = "version,time,op,size,lbn\n1,7,28,512,1\n1,7,35,0,0\n1,7,2A,1024,2\n1,9,88,512,3\n"
    trace = read(tmp_path, "cloudphysics", text)
    assert list(trace.requests) == [
        BlockRequest(0, "0", "read", 512, 512),
        BlockRequest(SECOND // 2, "0", "write", 1024, 1024),
        BlockRequest(2 * SECOND, "0", "read", 1536, 512),
    ]
    assert trace.account.dropped == {"command 35 neither reads nor writes": 1}


@pytest.mark.parametrize("late", ["30 b 0 1 1\n50 b 0 1 1\n", "50 b 0 1 1\n30 b 0 1 1\n"], ids=["sorted", "unsorted"])
def test_files_are_merged_and_cut_to_the_window(late: str, tmp_path: Path) -> None:
    trace = read(tmp_path, "mqsim", late, "10 a 0 1 1\n40 a 0 1 1\n", start_ns=15, length_ns=25)
    assert [(request.arrive_ns, request.name) for request in trace.requests] == [(5, "b"), (15, "a")]
    assert (trace.account.kept, trace.account.dropped) == (2, {"before the window": 1, "after the window": 1})


@pytest.mark.parametrize(
    ("format_name", "good", "bad", "message"),
    [
        ("msr", "1,h,0,Read,0,512,1", "2,h,0,Trim,0,512,1", "Type is 'Trim': Read or Write is needed"),
        ("msr", "1,h,0,Read,0,512,1", "2,h,0,Read,-1,512,1", "Offset is -1: at least 0 is needed"),
        ("msr", "1,h,0,Read,0,512,1", "2,h,0,Read,0", "5 cells found, 7 needed"),
        ("msr", "1,h,0,Read,0,512,1", "2,h,0,Read,512,9056014336,1", "the request has 9056014336 bytes"),
        ("mqsim", "1 0 0 1 1", "2 0 0 1 2", "the type is '2': 1 or 0 is needed"),
        ("cloudphysics", "1,1,28,512,0", "1,1,read,512,0", "op is 'read': a SCSI command"),
    ],
)
def test_a_bad_row_is_named_or_counted(format_name: str, good: str, bad: str, message: str, tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match=rf"0\.csv:2: {message}(.|\n)*on_bad_row: drop"):
        read(tmp_path, format_name, f"{good}\n{bad}\n")
    account = read(tmp_path, format_name, f"{good}\n{bad}\n", keep_going=True).account
    assert (account.rows, account.kept, account.dropped) == (2, 1, {"does not parse": 1})


def test_each_request_starts_at_its_time_and_every_row_is_accounted_for(tmp_path: Path) -> None:
    replay = Replay(tmp_path)
    assert replay.requests == [
        (5000, "block-read", 1024),
        (5250, "block-write", 8192),
        (6000, "block-write", 1024),
        (7000, "block-read", 512),
    ]
    # Chunks 7, 8 and 100 of hm_0 are the chunks 0, 1 and 2 of its file.
    assert [fact.first for fact in replay.reads] == [2 * CHUNK // 512 + 1, CHUNK // 512]
    assert replay.skipped == {"has no bytes": 1, "after the end of the run": 1}
    assert [replay.result.metrics[f"workloads.trace_{name}_count"] for name in ("rows", "kept", "dropped")] == [6, 4, 2]


def test_a_timestamp_that_pushes_the_trace_out_of_the_run_gets_a_warning(tmp_path: Path) -> None:
    trace = "".join(f"{T0 + number if number else T0 // 10},h,0,Read,0,512,0\n" for number in range(20))
    assert any("19 rows, nearly all of its trace" in text for text in Replay(tmp_path, trace=trace).result.warnings)


def test_larger_blocks_a_window_and_a_time_scale(tmp_path: Path) -> None:
    replay = Replay(tmp_path, "load[0].block_size=4KiB", "load[0].time_scale=0.5", "load[0].window={start: 500ms}")
    # The write straddles two blocks.
    assert replay.requests == [(5250, "block-write", 8192), (5750, "block-read", 4096)]


def test_the_first_read_of_a_chunk_costs_a_disk_access_and_no_set_up(tmp_path: Path) -> None:
    trace = "".join(f"{T0 + number * TICKS},h,0,Read,{number << 24},{1 << 20},0\n" for number in range(2))
    settings = ("cluster.machine.disk={_replace: true, seek: 10ms, read_bandwidth: 100MB/s, constant_time: true}",)
    replay = Replay(tmp_path, *settings, "cluster.network.latency={nic: 1ms, jitter: 0s}", trace=trace)
    first, second = (now_ns - fact.start_ns for now_ns, fact in replay.operations)
    assert first > 10 * MILLISECOND + (1 << 20) * 10
    assert first == pytest.approx(second, abs=MILLISECOND)


@pytest.mark.parametrize(
    ("setting", "warning"),
    [
        ("load[0].warm=0s", "of its arrivals because its files were not ready: raise its warm"),
        (
            "cluster.machine.disk={_replace: true, capacity: 100MB}",
            "3 of its arrivals because its files were not ready (",
        ),
    ],
)
def test_requests_without_a_file_are_dropped_with_a_warning(setting: str, warning: str, tmp_path: Path) -> None:
    replay = Replay(tmp_path, setting)
    assert any(warning in text for text in replay.result.warnings), replay.result.warnings
    assert len(replay.requests) + replay.result.metrics["workloads.dropped_count"] == 4


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("pangu={model: batched, dataset: {bytes: 1GB}}", "cannot run block-trace.* set pangu.model: explicit"),
        ("load[0].block_size=1000B", "blocks must divide a chunk"),
        ("load[0].window={start: 2m}", "no request can be used of 6 rows .* requests arrive from 0s to 1m"),
        ("load[0].window={start: 10s}", "has no request in the run: .* Write window.start: 1m"),
    ],
)
def test_a_replay_that_cannot_run_is_rejected(setting: str, message: str, tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match=message):
        Replay(tmp_path, setting)


# The expected values of the published traces were counted with awk.


@pytest.mark.data("mqsim")
def test_the_tpcc_trace_is_read(data_dir: Path) -> None:
    trace = read_block_requests("mqsim", [data_dir / "block_io/tpcc-small.trace.gz"], Selection(), CHUNK)
    requests = list(trace.requests)
    sizes = [[request.size_bytes for request in requests if request.op == op] for op in ("read", "write")]
    assert [(len(part), sum(part)) for part in sizes] == [(4381, 36_315_136), (2618, 23_403_520)]
    assert (len(trace.chunks), requests[-1].arrive_ns, trace.account.dropped) == (16, 136_489_000, {})


@pytest.mark.slow
@pytest.mark.data("cloudphysics")
def test_a_minute_of_the_cloudphysics_trace_is_replayed(data_dir: Path, tmp_path: Path) -> None:
    file = data_dir / "block_io/cloudPhysicsIO_h1.csv.gz"
    replay = Replay(tmp_path, "load[0].format=cloudphysics", f"load[0].file={file}", "duration=65s")
    assert {op for _, op, _ in replay.requests} == {"block-write"}
    assert (len(replay.requests), sum(size for _, _, size in replay.requests)) == (188, 1_117_696)
    assert replay.skipped == {"after the end of the run": 56_936 - 188}
