"""A small scenario whose result is a value that its plug-in obtains: the timeout of the failure detector."""

from pathlib import Path

DETECTION = "pangu.detection_s.max"
_SCENARIO = """\
name: detector
duration: 30s
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 1}}
pangu: {dataset: {bytes: 256MiB}, heartbeat: {every: 1s, scan: 1s, detector: "learned.py:Learned"}}
faults: [{kind: machine-loss, at: 2s, target: {machine: r5/m0}}]
"""
_PLUGIN = """\
from feitian_sim.runtime.failure_detector import DetectionPolicy
{header}

class Learned(DetectionPolicy):
    def timeout_ns(self, server, now_ns):
        return {expression} * 10**9
"""


def write_detector_study(folder: Path, header: str, expression: str) -> Path:
    """Write the scenario and a plug-in with the code ``header``, whose timeout is ``expression`` seconds."""
    folder.mkdir(exist_ok=True)
    (folder / "learned.py").write_text(_PLUGIN.format(header=header, expression=expression))
    (folder / "scenario.yaml").write_text(_SCENARIO)
    return folder / "scenario.yaml"
