"""Runs one experiment on the real system: ``python3 -m tests.tools.testbed.measure EXPERIMENT.json RECORDING.csv``.

Ceph first prints its map of groups as a line of JSON, and waits for a line of input: the prediction is made in between.
"""

import bisect
import json
import os
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from tests.tools.testbed.ceph import Ceph
from tests.tools.testbed.experiment import EVENT_S, OFFERED_LOAD, Experiment
from tests.tools.testbed.hdfs import Hdfs
from tests.tools.testbed.lab import Lab, LabError, open_lab
from tests.tools.testbed.service import ServiceExperiment
from tests.tools.testbed.system import OfferedRequest, System, read_offered_load
from tests.tools.testbed.systems import AnyExperiment, list_fields, parse_experiment

_SETUP_LIMIT_S = 900
#: A system may report its former state for so long after a step.
_REPORT_DELAY_S = 15


def _observe(
    lab: Lab, system: System, experiment: Experiment, offered: Sequence[OfferedRequest]
) -> tuple[float, list[tuple[float, int]], bool]:
    """Return the start, the time and the copied pieces once a second, and whether the repair has ended.

    Times are those of :func:`time.monotonic`. A join happens when its server is up, so its boot delays the start.
    """
    samples: list[tuple[float, int]] = []
    steps = {step.time_s: step for step in experiment.list_steps()}
    started_s = time.monotonic()
    is_complete = False
    system.start_clients(offered)
    for second in range(experiment.duration_s):
        time.sleep(max(0.0, started_s + second - time.monotonic()))
        lab.check_servers()
        if step := steps.get(second):
            if step.action == "crash":
                lab.unplug(step.host)
            system.apply(step)
            if step.action == "join":
                started_s = time.monotonic() - second
        elif time.monotonic() > started_s + second + 0.5:
            # Samples that catch up after a slow poll would have equal times.
            continue
        pieces, is_complete = system.poll_repair() if second > EVENT_S else (0, False)
        samples.append((time.monotonic(), pieces))
        if pieces and is_complete and second > max(steps) + _REPORT_DELAY_S:
            break
    return started_s, [sample for sample in samples if sample[0] >= started_s], is_complete


def _start_system(lab: Lab, experiment: Experiment) -> System:
    if experiment.system == "hdfs":
        return Hdfs(lab, experiment)
    ceph = Ceph(lab, experiment)
    print(json.dumps(ceph.dump_groups()), flush=True)
    if not sys.stdin.readline():
        raise LabError("stopped before the event")
    return ceph


def _measure_storage(experiment: Experiment, folder: Path) -> tuple[str, list[str]]:
    """Write the latency of each request. Return the version, and the lines of a timeline."""
    with open_lab(experiment.servers, experiment.duration_s + _SETUP_LIMIT_S) as lab:
        system = _start_system(lab, experiment)
        for host in range(experiment.servers):
            lab.shape(host, experiment.link_mbit)
        for rack in range(experiment.racks if experiment.racks > 1 else 0):
            hosts = [host for host in range(experiment.servers) if experiment.find_rack(host) == rack]
            lab.add_rack(rack, hosts, experiment.uplink_mbit)
        offered = read_offered_load(folder / OFFERED_LOAD) if experiment.rate_per_s else []
        started_s, samples, is_complete = _observe(lab, system, experiment, offered)
        requests = sorted(system.list_requests(), key=lambda request: request.end_s)
    if requests:
        rows = [f"{request.end_s - started_s:.4f},{request.end_s - request.start_s:.4f}\n" for request in requests]
        (folder / "requests.csv").write_text("time_s,latency_s\n" + "".join(rows))
    lines = [f"# event_s: {EVENT_S}", f"# complete: {json.dumps(is_complete)}", "time_s,restored_kib,client_kib"]
    for time_s, pieces in samples:
        restored_kib = pieces * experiment.object_kib / experiment.data_pieces
        finished = bisect.bisect(requests, time_s, key=lambda request: request.end_s)
        lines.append(f"{time_s - started_s:.4f},{restored_kib:.0f},{finished * experiment.request_kib}")
    return system.version, lines


def _measure_service(experiment: ServiceExperiment) -> tuple[str, list[str]]:
    """Return the version, and the lines of a table of samples."""
    version, samples = experiment.measure()
    return version, ["quantity,value", *(f"{name},{value:.6g}" for name, values in samples.items() for value in values)]


def measure(experiment: AnyExperiment, recording: Path) -> None:
    """Write the recording in a format of :mod:`feitian_sim.scenario.recordings`. Raises LabError."""
    if isinstance(experiment, Experiment):
        version, lines = _measure_storage(experiment, recording.parent)
    else:
        version, lines = _measure_service(experiment)
    header = [
        f"# version: {version}",
        f"# experiment: {json.dumps(list_fields(experiment))}",
        f"# load_average: {os.getloadavg()[1]:.1f} on {os.cpu_count()} cores",
    ]
    recording.write_text("\n".join([*header, *lines]) + "\n")


if __name__ == "__main__":
    try:
        measure(parse_experiment(json.loads(Path(sys.argv[1]).read_text())), Path(sys.argv[2]))
    except LabError as error:
        print(error, file=sys.stderr, flush=True)
        os._exit(1)
    # At a normal exit, librados would wait for the servers that are gone.
    os._exit(0)
