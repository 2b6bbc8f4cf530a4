"""Requests for objects: from a scenario's mix, from COSHarness's workloads, and from logs of HTTP requests."""

from collections import Counter

import pytest

from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.services.oss.loads.config import ObjectsLoad
from feitian_sim.services.oss.loads.object_requests import RequestLog, create_request_source, read_cosbench_mix

STREAM = Simulation(seed=1).stream("test")
SPLIT = """
<workload><!-- <operation type="write" ratio="99" config="containers=u(9,9)" /> -->
  <work type="prepare" workers="1" config="containers=r(1,4);objects=r(1,50);sizes=c(64)KB" />
  <operation type="read" ratio="80" config="containers=u(1,2);objects=u(1,50)" />
  <operation type="write" ratio="20" config="containers=u(3,4);objects=u(51,100);sizes=c(64)KB" />
  <operation type="delay" ratio="20" config="" />
</workload>
"""
LOG = """\
unix_s,method,object,status,bytes
100,GET,o1,200,5000
101,GET,o1,304,0
103,GET,o2,404,294
104,HEAD,o1,200,0
104,GET,o3,206,100
105,GET,o3,301,300
106,POST,o3,200,300
"""


def mix_of(**config):
    return create_request_source(ObjectsLoad.model_validate({"kind": "objects", "clients": 1, **config}), None)


def initial(source):
    """The size of each initial object, by bucket and name."""
    buckets = {bucket: source.draw_initial_objects(bucket, STREAM) for bucket in source.buckets}
    return {(bucket, key(n)): size for bucket, (key, sizes) in buckets.items() for n, size in enumerate(sizes.tolist())}


def test_operations_have_their_weights_and_objects_their_sizes():
    source = mix_of(ratios={"get": 3, "put": 1}, size="10kB", objects=20, buckets=2, new_objects=5)
    assert initial(source) == {(b, f"{n:08}"): 10_000 for b in (0, 1) for n in range(20)}
    drawn = [source.draw(STREAM) for _ in range(4000)]
    counts = Counter(request.op for request in drawn)
    # 3,000 of 4,000, give or take three standard deviations.
    assert abs(counts["get"] - 3000) < 3 * (4000 * 0.75 * 0.25) ** 0.5
    assert {request.key for request in drawn if request.op == "put"} == {f"{n:08}" for n in range(20, 25)}
    assert {request.size_bytes for request in drawn if request.op == "put"} == {10_000}


def test_a_workload_of_cosbench_keeps_its_ranges(tmp_path):
    path = tmp_path / "split.xml"
    path.write_text(SPLIT)
    source = read_cosbench_mix(path)
    assert (source.account.rows, source.account.kept) == (3, 2)
    assert len(initial(source)) == 4 * 50
    assert set(initial(source).values()) == {64_000}
    drawn = [source.draw(STREAM) for _ in range(2000)]
    assert {request.bucket for request in drawn if request.op == "get"} == {1, 2}
    assert {request.bucket for request in drawn if request.op == "put"} == {3, 4}
    assert {int(request.key) for request in drawn if request.op == "put"} <= set(range(51, 101))


def test_rows_of_a_log_become_requests_with_the_same_answers(tmp_path):
    path = tmp_path / "log.csv"
    path.write_text(LOG)
    log = RequestLog(path)
    assert [(time_ns // 10**9, request.op, request.key) for time_ns, request in log.requests] == [
        (0, "get", "o1"),
        (1, "get-changed", "o1"),
        (3, "get", "not-there/o2"),
        (4, "head", "o1"),
        (4, "get-part", "o3"),
    ]
    assert initial(log) == {(0, "o1"): 5000, (0, "o3"): 100}
    assert (log.account.rows, log.account.kept, sum(log.account.dropped.values())) == (7, 5, 2)


def test_a_log_writes_and_deletes_too_and_a_path_is_named_without_its_slash(tmp_path):
    path = tmp_path / "log.csv"
    rows = ["0,GET,/index.html,200,5000", "1,PUT,/new,201,70", "2,DELETE,/new,204,0", "3,GET,/,200,900"]
    path.write_text("\n".join(["unix_s,method,object,status,bytes", *rows]))
    log = RequestLog(path)
    found = [(request.op, request.key, request.size_bytes) for _, request in log.requests]
    assert found == [("get", "index.html", 5000), ("put", "new", 70), ("delete", "new", 0)]
    assert list(initial(log)) == [(0, "index.html")]


def test_a_log_without_requests_says_why(tmp_path):
    path = tmp_path / "log.csv"
    path.write_text("unix_s,method,object,status,bytes\n0,POST,/a,200,1\n")
    with pytest.raises(ScenarioError, match="1 rows: POST with status 200"):
        RequestLog(path)


@pytest.mark.data("cosbench")
@pytest.mark.parametrize("name", ["workload-config", "s3-config-sample", "splitrw", "aliyun-config-sample"])
def test_published_workloads_are_read(name, data_dir):
    source = read_cosbench_mix(data_dir / f"bench_configs/cosbench_{name}.xml")
    drawn = Counter(source.draw(STREAM).op for _ in range(2000))
    assert abs(drawn["get"] - 1600) < 3 * (2000 * 0.8 * 0.2) ** 0.5


@pytest.mark.data("http_objects")
def test_the_published_log_is_read_whole(data_dir):
    log = RequestLog(data_dir / "http_objects/apache_h1.csv.gz")
    assert log.account.rows == 5000
    assert log.account.balanced()
    assert log.account.kept == 4431 + 305 + 108 + 19 + 21


def test_what_is_wrong_with_a_file_is_said(tmp_path):
    path = tmp_path / "empty.xml"
    path.write_text("<workload></workload>")
    with pytest.raises(ScenarioError, match="no work of type prepare"):
        read_cosbench_mix(path)
    with pytest.raises(ValueError, match="file gives the mix: leave objects out"):
        mix_of(file="x.xml", objects=3)
    with pytest.raises(ValueError, match="needs a weight above 0"):
        mix_of(ratios={})
