"""The timeline says why there was no master."""

from __future__ import annotations

import pytest

from feitian_sim.experiments.answer.timeline import timeline
from feitian_sim.scenario import build, load_text

SCENARIO = """
name: restart
duration: {duration}
cluster: {{racks: 3, machines_per_rack: 1}}
nuwa: {{servers: 1}}
pangu: {{masters: 1, log: {{load_cpu: {load_cpu}}}, dataset: {{bytes: 100MB, file_size: 1MB}}}}
faults: [{{kind: process-kill, at: 2s, restart_after: {down}, target: {{leader: pangu.master}}}}]
"""
LOADING = "a restarted master loads its image and log"


@pytest.mark.parametrize(
    ("duration", "load_cpu", "down", "cause"),
    [
        ("30s", "100ms", "0s", LOADING),
        ("15s", "100ms", "0s", LOADING),
        ("30s", "2us", "20s", "there is no working quorum of the masters"),
    ],
    ids=["loaded", "still-loading", "down"],
)
def test_loading_is_named_only_where_it_is_the_cause(duration: str, load_cpu: str, down: str, cause: str) -> None:
    result = build(load_text(SCENARIO.format(duration=duration, load_cpu=load_cpu, down=down))).run()
    assert [link.event for link in timeline(result.tables, {}) if link.what == "no master"] == [
        f"has no master while {cause}"
    ]
