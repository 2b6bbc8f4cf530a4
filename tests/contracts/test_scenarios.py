"""Every shipped scenario lints clean, and its short variant has the recorded digest, sound metrics and a full screen."""

import json
import re
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.shipped_scenarios import find_shipped_scenario
from feitian_sim.kernel import MissingDataError
from feitian_sim.scenario import Loaded, build_scenario_schema, load
from feitian_sim.scenario.inputs import list_data_file_names
from feitian_sim.scenario.lint.batched_limits import check_memory
from feitian_sim.scenario.source.in_memory import InMemory
from tests.support.outside_data import skip_without
from tests.support.report.omissions import list_omissions
from tests.support.scenario.schema_validator import list_schema_errors, read_schema
from tests.tools.digests import FAST, from_resolved, path_of, recorded, shipped
from tests.tools.metric_properties import Checked, check

_NAMES = {path_of(name): name for name in shipped()}
_TEMPLATES = sorted((Path(feitian_sim.__file__).parent / "cli" / "templates").glob("*.yaml"))
#: Costly variants, which only the release tier runs with a second ``sample_every``. Each system has others in CI.
_RESAMPLED_FOR_RELEASE = (
    "dayu/fresh-deploy", "dayu/rolling-upgrade", "fuxi/alibaba-hour", "fuxi/locality", "nuwa/majority-loss",
    "nuwa/read-write-mix", "pangu/decommission", "pangu/first-year", "pangu/log-latency", "pangu/master-failover",
    "pangu/online-beside-repair", "pangu/rack-power-loss", "pangu/ten-petabytes-year", "pangu/three-zones",
    "platform/day-in-the-life", "platform/five-thousand-machines", "platform/noisy-neighbour",
    "platform/online-beside-batch", "platform/rack-loss-end-to-end", "plugins/repair-pipelining",
    "plugins/replica-selection", "services/ace-shop", "services/ecs-arrivals", "services/ecs-host-failure",
    "services/oss-rack-loss", "services/ots-hot-partition", "services/ots-ycsb", "services/rds-failover",
    "services/rds-oltp", "shennong/detection", "validation/ceph-recovery", "validation/delay-scheduling",
    "validation/ford", "validation/fuxi-graysort", "validation/openb-packing", "validation/testbed-hdfs-13-1",
    "validation/yahoo-hdfs", "validation/zookeeper-throughput",
)  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("path", [*_NAMES, *_TEMPLATES], ids=lambda path: "/".join(path.parts[-2:]))
@pytest.mark.usefixtures("large_machine")
def test_a_shipped_file_lints_clean_resolves_and_can_be_copied(path: Path, tmp_path: Path):
    """These checks share one test, because loading the file is most of the cost of each."""
    source = load(path)
    check_memory(source.scenario)
    assert [warning.message for warning in source.warnings if " has no effect " in warning.message] == []
    text = path.read_text(encoding="utf-8")
    # A file that extends another may leave out what the other says, at any depth.
    if not re.search(r"(?m)^extends:", text):
        assert list_schema_errors(text) == []
    _assert_resolving_is_idempotent(source, text)
    if path in _NAMES:
        _assert_a_copy_is_complete(source, _NAMES[path], tmp_path)


def _assert_resolving_is_idempotent(source: Loaded, text: str) -> None:
    """The resolved scenario gives the same model, data, hash and warnings."""
    resolved = json.dumps(source.dump_resolved_data())
    # Writing and parsing YAML is slow, so most files take JSON. The recorded digests of all come from the YAML.
    again = from_resolved(source) if _NAMES.get(source.path) in FAST else load(InMemory(resolved, source.base_dir))
    assert again.scenario == source.scenario
    assert json.dumps(again.dump_resolved_data()) == resolved
    assert again.config_hash == source.config_hash
    messages = sorted(warning.message for warning in again.warnings)
    if re.search(r"(?m)^extends: (ceph|ceph-16|hdfs|minio)$", text):
        # A preset's keys that have no effect are not reported. In the resolved text they are the scenario's own.
        messages = [message for message in messages if "no effect" not in message]
    assert messages == sorted(warning.message for warning in source.warnings)


def _assert_a_copy_is_complete(source: Loaded, name: str, folder: Path) -> None:
    """``feitian init --example`` writes all that the scenario needs. Only a copy with side files is loaded."""
    copy = folder / "mine.yaml"
    assert invoke(["init", "--example", name, str(copy)]) == ExitCode.DONE
    text = copy.read_text(encoding="utf-8")
    assert (folder / text.partition("\n")[0].partition("$schema=")[2]).is_file()
    assert "scenarios/" not in text
    copied = source
    if source.inputs or list_data_file_names(source.scenario) or re.search(r"(?m)^extends: .*\.yaml", text):
        copied = load(copy)
        assert sorted(copied.inputs.values()) == sorted(source.inputs.values())
    missing = {file for file in list_data_file_names(copied.scenario) if not (folder / file).is_file()}
    assert missing == set(find_shipped_scenario(name).outside_data)


def test_the_digest_file_has_exactly_the_shipped_scenarios():
    assert list(recorded()) == shipped(), "run `make digests`"
    assert {*FAST, *_RESAMPLED_FOR_RELEASE} <= set(shipped())


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[pytest.mark.slow] * (name not in FAST)) for name in shipped()]
)
def test_the_short_variant_gives_the_recorded_digest_and_valid_metrics(name: str, tmp_path: Path):
    """The digest was recorded by another process, from the resolved text and without writing results."""
    checked = _check_or_skip(name, tmp_path, resamples=name not in _RESAMPLED_FOR_RELEASE)
    assert [str(violation) for violation in checked.violations] == []
    assert checked.digest == recorded()[name], "if the change is intended, run `make digests` and say why in the commit"
    assert checked.unreached == []
    (manifest,) = tmp_path.glob("*/manifest.json")
    assert list_omissions(manifest.parent) == [], "the screen must show these"


@pytest.mark.release
@pytest.mark.parametrize("name", _RESAMPLED_FOR_RELEASE)
def test_a_costly_short_variant_does_not_depend_on_its_samples(name: str, tmp_path: Path):
    assert [str(violation) for violation in _check_or_skip(name, tmp_path, resamples=True).violations] == []


def _check_or_skip(name: str, output: Path, *, resamples: bool) -> Checked:
    try:
        return check(name, output, resamples=resamples)
    except MissingDataError:
        skip_without(find_shipped_scenario(name).outside_data)
        raise


@pytest.mark.slow
def test_the_committed_schema_is_up_to_date():
    current = json.loads(json.dumps(build_scenario_schema()))
    assert read_schema() == current, "run `make generate`"


@pytest.mark.slow
@pytest.mark.data("hpc_disk_failures")
def test_a_year_of_disk_failures_is_accounted_for(data_dir: Path, scenarios: Path, tmp_path: Path):
    """Failures in = failures accounted for; repaired + lost = affected: here over the first fourteen weeks."""
    done = feitian_sim.run(
        scenarios / "pangu" / "disk-year.yaml", overrides={"duration": "14week"}, output=tmp_path, data=data_dir
    )
    metrics = done.metrics
    assert metrics["faults.trace_rows_count"] == (
        metrics["faults.trace_kept_count"] + metrics["faults.trace_dropped_count"]
    )
    assert metrics["faults.trace_kept_count"] == (
        metrics["faults.injected_count"] + metrics["faults.trace_no_effect_count"]
    )
    assert metrics["faults.trace_unaccounted_count"] == 0
    assert metrics["pangu.replicas_affected_count"] > 0
    assert (
        metrics["pangu.replicas_affected_count"]
        == metrics["pangu.replicas_repaired_count"] + metrics["pangu.chunks_lost"]
    )


@pytest.mark.slow
def test_the_master_forgets_nothing_that_it_acknowledged(scenarios: Path, tmp_path: Path):
    sooner = {
        "duration": "70s",
        "pangu.dataset.bytes": "10GB",
        "load[0].clients": 3,
        "faults[0].at": "10s",
        "faults[0].restart_after": "10s",
        "faults[1].at": "40s",
        "faults[1].duration": "10s",
    }
    done = feitian_sim.run(scenarios / "pangu" / "master-restart.yaml", overrides=sooner, output=tmp_path)
    assert done.ok
    assert done.metrics["pangu.acknowledged_lost_count"] == 0
    assert done.metrics["pangu.longest_pause_s"] > 0


@pytest.mark.slow
def test_no_reader_gets_wrong_bytes_and_what_is_read_is_repaired(scenarios: Path, tmp_path: Path):
    smaller = {
        "duration": "4m",
        "pangu.dataset.bytes": "4GB",
        "load[0].stop": "2m",
        "load[1].stop": "30s",
        "faults[0].rate": "15/h",
        "faults[0].until": "90s",
        "faults[1].rate": "5/h",
        "faults[1].until": "90s",
    }
    done = feitian_sim.run(scenarios / "pangu" / "corruption.yaml", overrides=smaller, output=tmp_path)
    assert done.ok
    assert done.metrics["pangu.wrong_bytes_count"] == 0
    assert done.metrics["pangu.corruptions_found_count"] == done.metrics["pangu.corruptions_repaired_count"] > 0
