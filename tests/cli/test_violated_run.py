"""A run that violates an invariant is stored up to the violation, and can be examined."""

from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.kernel import SECOND, InvariantError
from feitian_sim.scenario.platform.wiring import Platform

SCENARIO = """
name: broken
question: Does it hold?
duration: 4s
warmup: 2s
runs: 2
cluster: {racks: 3, machines_per_rack: 1}
nuwa: {servers: 3}
"""


@pytest.mark.slow
@pytest.mark.parametrize("at_s", [0, 1, 3])
def test_a_violation_is_stored_and_explained(
    at_s: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """At the start, during the warm-up, and after it."""
    simulate = Platform.simulate

    def violate() -> None:
        raise InvariantError("two owners")

    def broken(platform: Platform) -> None:
        platform.sim.call_later(at_s * SECOND, violate)
        simulate(platform)

    monkeypatch.setattr(Platform, "simulate", broken)
    path = tmp_path / "broken.yaml"
    path.write_text(SCENARIO)
    assert invoke(["run", str(path), "-o", str(tmp_path / "cli")]) == ExitCode.FAILED
    assert "Expectations\nFAILED  An invariant was violated: two owners" in capsys.readouterr().out
    (report,) = tmp_path.glob("cli/*/report.html")
    assert "An invariant was violated: two owners" in report.read_text(encoding="utf-8")
    assert invoke(["why", str(report.parent)]) == ExitCode.DONE
    assert "--fact run.violated:0" in capsys.readouterr().out

    with pytest.raises(InvariantError, match="two owners") as raised:
        feitian_sim.run(path, output=tmp_path / "api")
    assert raised.value.directory is not None
    results = feitian_sim.load(raised.value.directory)
    assert isinstance(results, feitian_sim.Results)
    assert (results.ok, results.interrupted, results.violation, results.runs) == (False, False, "two owners", 1)
    assert invoke(["why", str(results.directory), "--fact", "run.violated:0"]) == ExitCode.DONE
    printed = capsys.readouterr().out
    assert f"two owners, at {at_s}.000 s" in printed
    assert "violate" in printed.partition("newest first")[2]
