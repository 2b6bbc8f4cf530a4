"""Samples how far the batched model's running requests have come, so that their bytes count when they move."""

from collections import Counter
from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel import LATE, Simulation
from feitian_sim.pangu.batched.arrays import Ints
from feitian_sim.pangu.batched.loads.request_hardware import RequestHardware
from feitian_sim.pangu.batched.request_facts import OperationBin
from feitian_sim.pangu.batched.requests.state import ENDING, FLOWING
from feitian_sim.pangu.facts.core import Progress
from feitian_sim.runtime.trigger_times import FAULT_CHANGES


class RequestProgress:
    """Emits ``pangu.progress``. ``ops``: each load's operation by its name, in order. Create it after the requests."""

    def __init__(self, sim: Simulation, hardware: RequestHardware, ops: Mapping[str, str]) -> None:
        self._sim = sim
        self._hardware = hardware
        self._ops = ops
        # By row of the requests, at the last sample.
        self._loads: Ints = np.zeros(0, dtype=np.int64)
        self._start_ns: Ints = np.zeros(0, dtype=np.int64)
        self._moved_bytes: Ints = np.zeros(0, dtype=np.int64)
        # By load: the sizes of the requests that have failed since the last sample, and what failed ones have moved.
        self._failed_bytes: Counter[str] = Counter()
        self._abandoned_bytes: Counter[str] = Counter()
        sim.facts.subscribe(OperationBin, self._count_failed)
        self._sampled_ns: int | None = None
        sim.probes.append(self._sample)
        for kind in FAULT_CHANGES:
            # After the requests, which catch up with the clock in the same way.
            sim.facts.subscribe(kind, lambda *_: sim.call_with_priority(LATE, 0, self._sample))

    def _count_failed(self, _time_ns: int, ended: OperationBin) -> None:
        if not ended.ok:
            self._failed_bytes[ended.load] += ended.size_bytes

    def _sample(self) -> None:
        if self._sampled_ns == self._sim.now:
            return
        self._sampled_ns = self._sim.now
        traffic = self._hardware.traffic
        requests = traffic.requests
        is_used = np.ones(len(traffic.legs), dtype=np.bool_)
        is_used[traffic.free_legs[: traffic.progress.free_legs]] = False
        used = np.flatnonzero(is_used)
        legs = traffic.legs.take(used[traffic.legs["request"][used] >= 0])
        is_syncing = (legs["state"] == ENDING) & legs["is_write"]
        # A write that waits for its syncs has moved all of its bytes.
        done_bytes = np.where(is_syncing, legs["size_bytes"], legs["counted_bytes"] * (legs["state"] == FLOWING))
        sizes = legs["size_bytes"] * (is_syncing | (legs["state"] <= FLOWING))
        # A step has come as far as its open transfers together, including those that wait for their disks.
        rows = legs["request"]
        count = len(requests)
        share = np.bincount(rows, done_bytes, count) / np.maximum(np.bincount(rows, sizes, count), 1)
        moved_bytes = requests["size_bytes"] - requests["left_bytes"] + (share * requests["step_bytes"]).astype(np.int64)
        loads = requests["load"].copy()
        start_ns = requests["start_ns"].copy()
        known = len(self._loads)
        is_same = (loads[:known] == self._loads) & (start_ns[:known] == self._start_ns)
        same = np.flatnonzero(is_same)
        moved_bytes[same] = np.maximum(moved_bytes[same], self._moved_bytes[same])
        for number, (load, op) in enumerate(self._ops.items()):
            # Histograms do not say which of the ended requests failed, so this is an upper bound.
            ended_bytes = int(self._moved_bytes[~is_same & (self._loads == number)].sum())
            self._abandoned_bytes[load] += min(ended_bytes, self._failed_bytes.pop(load, 0))
            if (in_flight_bytes := int(moved_bytes[loads == number].sum())) or self._abandoned_bytes[load]:
                self._sim.emit(Progress(load, op, in_flight_bytes, self._abandoned_bytes[load]))
        self._loads = loads
        self._start_ns = start_ns
        self._moved_bytes = moved_bytes
