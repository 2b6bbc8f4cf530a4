"""A campaign resumes only from results of the same code, and survives a case that crashes."""

import itertools
import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.support.stored_results import hash_code
from tests.tools import campaign


@pytest.fixture
def in_process(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(campaign, "start_worker", lambda: ThreadPoolExecutor(1))


def _run(folder: Path, run_case, *arguments: str, **keywords) -> list[str]:
    options = campaign.create_parser("test", "", default_count=2).parse_args(["-o", str(folder), *arguments])
    return [record["cause"] for record in campaign.run_campaign(options, run_case, **keywords)]


def _pass(_number: int) -> campaign.Record:
    return {"cause": ""}


def _raise(_number: int) -> campaign.Record:
    raise RuntimeError("broken")


def _exit_first(number: int) -> campaign.Record:
    return _pass(number) if number else os._exit(1)


@pytest.mark.usefixtures("in_process")
def test_a_log_is_reused_only_for_the_same_code_seed_and_selection(tmp_path, monkeypatch):
    assert _run(tmp_path, _pass) == ["", ""]
    assert _run(tmp_path, _raise, "-n", "3") == ["", "", "crash"]
    assert _run(tmp_path, _raise, "-n", "1") == [""]
    assert _run(tmp_path, _raise, "--seed", "2") == ["crash", "crash"]
    assert _run(tmp_path, _raise, selection=["copies"]) == ["crash", "crash"]
    monkeypatch.setattr(campaign, "hash_code", lambda: "other")
    assert _run(tmp_path, _raise) == ["crash", "crash"]


@pytest.mark.usefixtures("in_process")
def test_a_half_written_record_is_computed_again(tmp_path):
    _run(tmp_path, _pass)
    log = campaign.locate_log(tmp_path, seed=1)
    log.write_bytes(log.read_bytes()[:-5])
    assert _run(tmp_path, _raise) == _run(tmp_path, _pass) == ["", "crash"]


@pytest.mark.usefixtures("in_process")
def test_a_limit_of_minutes_replaces_the_default_count(tmp_path, monkeypatch):
    monkeypatch.setattr(campaign, "read_cpu_s", itertools.count(step=20).__next__)
    assert len(_run(tmp_path, _pass, "--minutes", "1")) == 3
    assert len(_run(tmp_path, _pass, "--minutes", "2")) == 6


@pytest.mark.slow
def test_a_case_that_kills_its_process_fails_alone(tmp_path):
    assert _run(tmp_path, _exit_first) == ["crash", ""]


@pytest.mark.parametrize(
    ("name", "is_input"),
    [
        ("feitian_sim/pangu/client.py", True),
        ("feitian_sim/scenario/presets/ceph.yaml", True),
        ("scenarios/check/nuwa.yaml", True),
        ("tests/tools/accuracy/bounds.py", True),
        ("tests/support/metric_rules.py", True),
        ("constraints.txt", True),
        ("tests/tools/accuracy/test_accuracy.py", False),
        ("feitian_sim/__pycache__/loop.nbi", False),
    ],
)
def test_the_hash_covers_models_presets_and_oracles(tmp_path, name, is_input):
    file = tmp_path / name
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text("before")
    before = hash_code.__wrapped__(tmp_path)
    file.write_text("after")
    assert (hash_code.__wrapped__(tmp_path) != before) == is_input


@pytest.mark.slow
def test_the_workers_of_a_pool_are_children_whose_cpu_time_counts() -> None:
    with campaign.start_pool(1) as pool:
        assert pool.submit(os.getppid).result() == os.getpid()
