"""Runs ``read`` and ``write`` loads in the batched model, in windows if they exceed ``pangu.request_budget``.

The run is cut into *segments*: at each sample, at each change (a fault, a detection, the end of a repair, the start or
stop of a load, a stage or a spike), at growing intervals after a change, and along the ramps of a load's rate. The
request loop follows behind the simulation and catches up at the end of each segment. It simulates a share of the segment,
the *window*, and weights its requests by the inverse.

The loop's clock stands still between windows. So each window starts from the queues that the last one left: it needs no
warm-up, and a backlog is kept. Part of the budget is reserved for longer windows after each change, and while a backlog
grows or shrinks. A repair gets a part of its own, spread over its expected time, however long the rest of the run is.

The rate of a closed load is not known in advance: each window is sized by the rate in the last ones. After a change the
segments start short, and are simulated in full until the load has settled (:mod:`.settling`).
"""

import math
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path

import numpy as np

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.facts import Busiest
from feitian_sim.hardware.utilization import Utilization
from feitian_sim.kernel import LATE, MILLISECOND, SECOND, LoadComplete, Timer, Unfinished, portable_math
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.shortfall import ShortenedBacklog, Shortfall
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.kuafu import KuafuConfig
from feitian_sim.pangu.batched.arrays import Ints, Numbers
from feitian_sim.pangu.batched.capacity import CapacityCheck
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.copies.state import REPAIR
from feitian_sim.pangu.batched.loads.backlogs import Overload
from feitian_sim.pangu.batched.loads.closed_loads import ClosedLoad
from feitian_sim.pangu.batched.loads.crowding import CROWDING_SHORTFALL, SATURATION_MESSAGE, WRITES_CROWD, WriteCrowding
from feitian_sim.pangu.batched.loads.histograms import Histograms
from feitian_sim.pangu.batched.loads.mean_load import Demand
from feitian_sim.pangu.batched.loads.request_hardware import (
    RequestHardware,
    create_caches,
    find_queued,
    list_demands,
    subtract_cache_hits,
)
from feitian_sim.pangu.batched.loads.request_loads import BLOCK, Files, OpenLoad
from feitian_sim.pangu.batched.loads.sample_size import find_small_samples
from feitian_sim.pangu.batched.loads.skipped_calls import SkippedCalls, find_timeouts_ns
from feitian_sim.pangu.batched.request_facts import OperationBin, RequestWindow
from feitian_sim.pangu.batched.requests import loop, state, timers
from feitian_sim.pangu.batched.shortfalls import MAX_PIECES, REQUEST_BUDGET, REQUEST_METRICS, TIMED_LANES, UNTESTED_LOAD
from feitian_sim.pangu.batched.table.layout import Layout
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.dataset import first_chunks
from feitian_sim.pangu.facts.core import BelowMinimum, ClusterFull, Operation, PageCacheUse
from feitian_sim.pangu.loads.config import ReadLoad, WriteLoad
from feitian_sim.pangu.placement.policy import count_full_servers
from feitian_sim.pangu.record import Rows
from feitian_sim.runtime.trigger_times import FAULT_CHANGES
from feitian_sim.workloads.facts import ArrivalsDropped
from feitian_sim.workloads.rate_curve import build_rate_curve

#: The utilisation up to which ``make accuracy`` compares the models: without repair, and with it.
TESTED_BUSY = 0.7
TESTED_BUSY_IN_REPAIR = 0.6
#: The share of the budget for longer windows, and the part of what is left of it that one change gets.
_RESERVE = 0.3
_PER_CHANGE = 1 / 8
#: The share of the budget for repairs, and the part of what is left of it that one repair gets.
_FOR_REPAIRS = 0.4
_PER_REPAIR = 1 / 2
#: A request with more disk accesses than this takes more of the budget, in proportion.
_ACCESSES = 16
#: Transients of closed loads may take this share of the budget in addition, and a first segment this share.
_SETTLING = 0.5
_PROBE = 0.01
#: A window is charged for at most this multiple of the requests that a closed load was expected to start.
_MAX_OVERRUN = 2
#: The share of the requests that windows may misrepresent. It equals the standard error of the smallest sample.
_MAX_BIAS = 0.1
#: The share that may come from overloads before these decide p99: half of the requests above it.
_MAX_TAIL_BIAS = 0.005
#: The first segment after a change, well below the time in which a call to a silent server fails.
_FIRST_SEGMENT_NS = SECOND
#: Segments are not shortened for timeouts to fewer simulated requests than this.
_MIN_WINDOW_REQUESTS = 20
#: The list of running copies is renewed so often while one transfers, since it lacks those that have started since.
_TICKS_PER_COPY = 8
#: The bookkeeping of a window takes as much CPU time as this many small requests.
_WINDOW_COST = 500
#: A lengthened segment lasts at most this share of the time since the last change, since the copies may end soon.
_MAX_SEGMENT_RATIO = 1 / 16
#: Up to this utilisation no queue builds up behind a copy, so the list is only a sample of what requests meet. It is
#: then renewed so often in a run in windows, and the cost follows the requests rather than their time.
_LIGHT_BUSY = 0.25
_COPY_SAMPLES = 100
#: Files are deleted before a load has written this share of the cluster's capacity again.
_EXPIRY_RATIO = 0.002


class Requests:
    """The clients of a batched cell. ``loads``: by name. Create it before the cell's observer.

    ``steady_writers``: the loads that delete their files only to keep a long run from filling the disks (see
    :mod:`feitian_sim.pangu.batched.table.write_history`).
    """

    def __init__(
        self,
        datacenter: DataCenter,
        cell: BatchedCell,
        layout: Layout,
        config: PanguConfig,
        kuafu: KuafuConfig,
        loads: Mapping[str, ReadLoad | WriteLoad],
        busy_start_ns: int,
        duration_ns: int,
        find_file: Callable[[str], Path],
        capacity_check: CapacityCheck,
        steady_writers: Collection[str] = (),
    ) -> None:
        self._sim = sim = datacenter.sim
        self._cell = cell
        self._link_names = datacenter.network.links.names
        self._config = config
        self._busy_start_ns = busy_start_ns
        self._duration_ns = duration_ns
        files = {load.over: Files() for load in loads.values() if isinstance(load, ReadLoad)}
        if "dataset" in files:
            sizes = layout.redraw_file_sizes(config)
            real_count, _ = layout.estimate_real_sizes(config, sizes)
            files["dataset"] = Files(real_count)
            files["dataset"].add(sizes, first_chunks(sizes, config.chunk_size, config.stripe_chunks)[:-1])
        clients = range(len(datacenter.machines), len(datacenter.machines) + len(datacenter.client_machines))
        caches = create_caches(loads.values(), config, layout)
        self._demands = list_demands(loads, config, datacenter)
        self._loads: list[OpenLoad | ClosedLoad] = []
        for number, (name, keys) in enumerate(loads.items()):
            is_lasting = isinstance(keys, WriteLoad) and (name in steady_writers or not keys.deletes)
            store = partial(self._store, is_lasting=is_lasting)
            source = sim, name, keys, files.get(getattr(keys, "over", name)), clients, config, store, caches
            self._loads.append(
                ClosedLoad(
                    *source, number=number, servers=len(datacenter.machines), estimated_rate=self._demands[number].rate
                )
                if keys.arrival is None
                else OpenLoad(*source, curve=build_rate_curve(keys, find_file, duration_ns))
            )
        self._open = {number: load for number, load in enumerate(self._loads) if isinstance(load, OpenLoad)}
        self._closed = {number: load for number, load in enumerate(self._loads) if isinstance(load, ClosedLoad)}
        self._steady_writers = steady_writers
        self._incomplete = dict(enumerate(self._loads))
        quantum = datacenter.network.disk_piece_bytes
        self._costs = [max(1.0, (each.accesses + each.size_bytes / quantum) / _ACCESSES) for each in self._demands]
        self._skipped_calls = SkippedCalls(cell, sim.stream("pangu.requests", "clients", "skipped calls"))
        for number, keys in enumerate(loads.values()):
            self._demands[number] = subtract_cache_hits(self._demands[number], keys, caches)
        self.hardware = RequestHardware(
            datacenter,
            cell,
            config,
            kuafu,
            list(loads.values()),
            capacity_check=capacity_check,
            caches=caches,
            request_bytes=max(demand.size_bytes for demand in self._demands),
        )
        self.hardware.traffic.settings.duration_ns = duration_ns
        self.histograms = Histograms(
            sim, cell.scheduler, self._loads, max_in_flight=self.hardware.traffic.loads["max_in_flight"].tolist()
        )
        self.utilization = Utilization(
            datacenter, self.hardware.measure_busy_s, self.hardware.proxy_busy_s.item, self.hardware.measure_spare_s
        )
        self.crowding = WriteCrowding(cell, layout.policy, self.hardware.mean)
        #: Sentences about results outside the tested range; complete at the end of the run.
        self.warnings: list[Diagnostic] = []
        # A little more, so that chance does not leave a run short of its budget.
        self._budget = config.request_budget + 4 * math.sqrt(config.request_budget)
        self._is_windowed = False
        self._reserve = _RESERVE * self._budget
        self._extra = 0.0
        # What is left for later repairs and for the present one, and the share of its time that this covers.
        self._repairs_budget = _FOR_REPAIRS * self._budget
        self._repair_budget = 0.0
        self._repair_share = 0.0
        self._repair_started_ns = 0
        self._settling_budget = _SETTLING * config.request_budget
        # The fastest that a copy can be, in bits a second.
        disk_rate = max(disk.config.read_bandwidth for disk in cell.disks)
        self._copy_rate = min(int(Throttle.for_view(config.repair, cell.view).rates_bps.max()), disk_rate)
        self._typical_dispatch_ns = config.typical_dispatch_ns
        # Real times: the end of the last segment, of the last histogram, the last change, the last look at the copies.
        self._done_ns = self._emitted_ns = self._changed_ns = self._noted_ns = 0
        self._noted_clock_ns = self._noted_copies = 0
        # The span that has been simulated without a gap and not reported: its start and its requests.
        self._window = 0, 0
        # By load: the arrivals that had no file to read and are not reported yet.
        self._without_file = np.zeros(len(loads))
        self._tick: Timer | None = None
        self._is_copying = self._was_full = False
        self._was_below_minimum = False
        self._offered = self._max_offered = self._max_offered_in_repair = 0.0
        self._consider_windows()
        for load in self._loads:
            if isinstance(load, ClosedLoad):
                self._cut_at_next(iter(load.list_cuts()))
            elif load.curve is not None:
                self._cut_at_next(load.curve.list_cut_times())
        changes = {time_ns for load in self._loads for time_ns in (load.config.start, load.stop_ns)}
        changes.update(stage.at for load in loads.values() for stage in load.stages)
        changes.update(time_ns for load in loads.values() for each in load.crowds for time_ns in (each.at, each.end_ns))
        for time_ns in sorted(changes):
            if time_ns < duration_ns:
                sim.call_at(time_ns, self._change_loads)
        cell.scheduler.has_clients = True
        cell.before_change.append(self._emit_at_cut)
        cell.after_change.append(self._note_change)
        cell.after_review.append(self.end_segment)
        if self._config.client.via_primary and self._config.code is None:
            cell.on_groups_moving.append(self._change_primaries)
        cell.scheduler.before_run.append(self._watch_copies)
        cell.scheduler.after_run.append(self._watch_end_of_copies)
        if cell.jobs is not None:
            cell.jobs.on_turn.append(self.end_segment)
        for kind in FAULT_CHANGES:
            # Not every fault changes the cell: a slow disk only changes the speed of its links.
            sim.facts.subscribe(kind, lambda *_: sim.call_with_priority(LATE, 0, self._change))
        if datacenter.config.variation is not None:
            datacenter.network.on_speed_change += [self.end_segment, self.hardware.note_cpus]
        sim.facts.subscribe(Busiest, self._note_busiest)
        sim.probes.append(self._sample)
        sim.final_probes.append(self._finish)

    def _store(self, sizes: Ints, is_simulated: bool, *, is_lasting: bool) -> Ints:
        """``is_lasting``: whether the files count in the fill of their servers for good."""
        table = self._cell.table
        failure = state.NO_ROOM
        first = len(table)
        data_count = table.scheme.data_count
        chunks = first_chunks(sizes, self._config.chunk_size, data_count)
        traffic = self.hardware.traffic
        if is_simulated and len(traffic.silent):
            traffic.machines["write_share"][traffic.silent] = self._cell.ingest.estimate_shares(traffic.silent)
            if self._config.writes_avoid_stale and self._cell.inactive_groups is None:
                traffic.machines["write_share"][self._cell.list_stale()] = 0
        weight = 1.0
        if is_lasting:
            weight = max(1.0, float(traffic.progress.weight)) if is_simulated else 0.0
        is_stored = chunks[1:] <= data_count * len(self._cell.ingest.place(sizes, weight=weight))
        if not is_stored.all():
            self._cell.scheduler.refresh_view()
            counts = count_full_servers(self._cell.view.limit_fill(self._config.full_at.writes), self._config.chunk_size)
            if not self._cell.ingest.count_unstopped():
                counts = max(1, counts[0]), counts[1]
            if counts[0] and not self._was_full:
                self._was_full = True
                self._sim.emit(ClusterFull(*counts))
            if not counts[0] and not (self._cell.view.alive.all() and self._cell.scheduler.copies.room_bytes.all()):
                failure = state.NO_SERVERS
                if not self._was_below_minimum and self._config.could_write_less(counts[1]):
                    self._was_below_minimum = True
                    self._sim.emit(BelowMinimum(self._sim.now))
        return np.where(is_stored, data_count * first + chunks[:-1], failure)

    def _store_waiting(self) -> None:
        """Try again to place the files that found too few servers."""
        traffic = self.hardware.traffic
        for number, load in enumerate(self._loads):
            for requests in (traffic.requests, self._list_supplied(number)):
                rows = np.flatnonzero((requests["chunk"] == state.NO_SERVERS) & (requests["load"] == number))
                if len(rows):
                    times_ns = np.full(len(rows), self._sim.now)
                    requests["chunk"][rows] = load.write(requests["size_bytes"][rows], times_ns, is_simulated=True)

    def _list_supplied(self, number: int) -> Rows[state.Arrival]:
        """Return a view of the requests that a closed load has drawn and not started."""
        load = self.hardware.traffic.loads[number]
        return self.hardware.traffic.supply[load.next_row : load.end_row]

    def _delete_files(self, real_ns: int, gap_ns: int = 0) -> None:
        """Delete the files that are due at ``real_ns``, or will be replaced in a gap that ends then, unless in use."""
        traffic = self.hardware.traffic
        data_count = self._cell.table.scheme.data_count
        for number, load in enumerate(self._loads):
            if load.expiry is None:
                continue
            incoming = (
                min(load.left, int(load.rate * gap_ns / SECOND)) if gap_ns and number in self._list_active_loads() else 0
            )
            is_steady = load.name in self._steady_writers
            if count := load.expiry.expire(real_ns, incoming):
                traffic.loads[number].deletes = not is_steady
                if load.files is not None:
                    load.files.drop_oldest(count)
            in_use = [traffic.requests["chunk"][traffic.requests["load"] >= 0]]
            in_use += [
                self._list_supplied(other)["chunk"] for other in self._closed if other in self._list_active_loads()
            ]
            chunks_in_use = np.sort(np.concatenate(in_use))
            groups = load.expiry.take_groups(chunks_in_use, data_count).astype(np.int32)
            if is_steady and len(groups):
                self._cell.ingest.keep_in_history(groups)
            self._cell.delete(groups)

    # Segments and windows

    def _consider_windows(self) -> None:
        """Change to windows if the budget does not cover the rest of the run."""
        if self._is_windowed or self._estimate_budget(self._done_ns) <= self._budget:
            return
        self._is_windowed = True
        self.utilization.is_sampled = True
        for load in self._open.values():
            if load.config.limit is not None:
                load.stop_ns = min(load.stop_ns, load.compute_arrival_ns(load.config.limit))
                if 0 < self._done_ns < load.stop_ns < self._duration_ns:
                    self._sim.call_at(load.stop_ns, self._change_loads)

    def _list_active_loads(self) -> list[int]:
        """The loads that run in the present segment."""
        return [
            n for n, load in enumerate(self._loads) if load.config.start <= self._done_ns < load.stop_ns and load.left
        ]

    def _estimate_budget(self, from_ns: int) -> float:
        """The budget that it would take to simulate all requests from ``from_ns`` on."""
        return portable_math.sum_sequentially(
            cost
            * min(
                load.left, load.estimate_requests(max(from_ns, load.config.start), min(load.stop_ns, self._duration_ns))
            )
            for load, cost in zip(self._loads, self._costs, strict=True)
        )

    def _compute_covered_ratio(self) -> float:
        """The share of the remaining time that the remaining budget covers."""
        if not self._is_windowed or not self._list_active_loads():
            return 1.0
        even_share = max(self._budget, self._config.request_budget / 1000) / max(
            1.0, self._estimate_budget(self._done_ns)
        )
        return min(1.0, max(even_share, self._repair_share))

    def _plan_repair_share(self) -> None:
        """Spread the budget of the present repair over the rest of it."""
        left_ns = self._cell.scheduler.estimate_repair_ns() if self._is_windowed else 0.0
        if not left_ns:
            self._repairs_budget += self._repair_budget
            self._repair_budget = 0.0
            self._repair_share = 0.0
            return
        if not self._repair_share:
            self._repair_started_ns = self._sim.now
            self._repair_budget = _PER_REPAIR * min(self._repairs_budget, max(0.0, self._budget))
            self._repairs_budget -= self._repair_budget
        # The last copies may take far longer than the present speed suggests.
        end_ns = self._sim.now + int(min(max(left_ns, self._sim.now - self._repair_started_ns), self._duration_ns))
        expected = self._estimate_budget(self._sim.now) - self._estimate_budget(end_ns)
        self._repair_share = min(1.0, max(1.0, self._repair_budget) / max(1.0, expected))

    def _catch_up(self) -> None:
        """End the present segment now."""
        span_ns = self._sim.now - self._done_ns
        active = self._list_active_loads()
        if not span_ns:
            return
        window_ns = span_ns
        for number in active:
            if number in self._open:
                self._open[number].enter(self._done_ns, self._sim.now)
        share = self._compute_covered_ratio()
        whole = portable_math.sum_sequentially(self._costs[n] * self._loads[n].rate for n in active) * span_ns / SECOND
        is_settling = share < 1.0 and whole <= self._settling_budget and self._has_transient(active)
        if share < 1.0 and whole and not is_settling:
            extra = min(self._extra / 4, (1.0 - share) * whole, max(0.0, self._budget - share * whole))
            self._extra = self._extra - extra
            self._reserve = self._reserve - extra
            window_ns = min(span_ns, max(1, int(span_ns * (share + extra / whole))))
        if window_ns < span_ns:
            self._emit_window(self._done_ns)
            self._window = self._sim.now - window_ns, 0
            self._skip(active, span_ns - window_ns)
        loads = self.hardware.traffic.loads
        weight = span_ns / window_ns
        self.hardware.traffic.progress.weight = weight
        in_flight = int(loads["in_flight"].sum())
        self.hardware.traffic.progress.rebuilt_ns = self._cell.scheduler.lanes[REPAIR].last_ns
        progress = self.hardware.traffic.progress
        progress.segment_ns = span_ns
        progress.segment_start_ns = self._done_ns
        progress.window_start_ns = progress.now_ns
        for number in active if progress.skipped_ns else ():
            times_ns = int(progress.now_ns) + window_ns // 2, self._done_ns + span_ns // 2
            loads[number].miss_ratio = self._loads[number].estimate_miss_ratio(
                *times_ns, self._config.client.location_cache_ttl
            )
        clock_ns = int(progress.now_ns)
        count, cost = self._simulate(active, window_ns)
        if is_settling:
            self._settling_budget -= (1.0 - share) * cost
            self._budget -= share * cost
        else:
            self._budget -= cost
        self._repair_budget = max(0.0, self._repair_budget - self._repair_share * whole)
        self.hardware.account(window_ns, count, weight)
        self.crowding.add_segment(self._list_closed_writes(active), span_ns=span_ns, weight=weight)
        for number, load in enumerate(self._loads):
            self._without_file[number] += weight * load.without_file
            load.without_file = 0
        if abs(int(loads["in_flight"].sum()) - in_flight) > 3 * math.sqrt(count + 9):
            self._extra = _PER_CHANGE * self._reserve
        self._window = self._window[0], self._window[1] + count
        self._emit_completions(clock_ns, weight)
        self._done_ns = self._sim.now
        self._delete_files(self._done_ns)
        if self._closed:
            self._consider_windows()
        if self._offered > self._max_offered_in_repair and self._cell.scheduler.lanes[REPAIR].active:
            self._max_offered_in_repair = self._offered

    def _list_closed_writes(self, active: list[int]) -> list[Demand]:
        """Return the demands of the closed write loads among the ``active`` ones, at their highest rates."""
        return [
            replace(self._demands[number], rate=load.peak_rate)
            for number, load in self._closed.items()
            if number in active and load.config.kind == "write"
        ]

    def _skip(self, active: list[int], gap_ns: int) -> None:
        """Let the time before the present segment's window pass, in which no request is simulated."""
        timers.skip(self.hardware.traffic, gap_ns)
        self._delete_files(self._done_ns + gap_ns, gap_ns)
        for number in active:
            self._loads[number].skip(self._done_ns, gap_ns)
            if number in self._open and self._cell.silent:
                demand = replace(self._demands[number], rate=self._loads[number].rate)
                until_ns = self._done_ns + gap_ns
                self._skipped_calls.draw(self.hardware.traffic, number, demand, from_ns=self._done_ns, until_ns=until_ns)

    def _has_transient(self, active: list[int]) -> bool:
        return any(not self._closed[number].settling.is_settled for number in active if number in self._closed)

    def _simulate(self, active: list[int], span_ns: int) -> tuple[int, float]:
        """Run the loop for ``span_ns``. Return the number of arrivals, and what they take of the budget."""
        cost = 0.0
        hardware = self.hardware
        progress = self.hardware.traffic.progress
        count = 0
        opened, closed = ([number for number in active if number in loads] for loads in (self._open, self._closed))
        until_ns = int(progress.now_ns)
        end_ns = until_ns + span_ns
        step_ns = self._choose_step_ns(active, span_ns)
        for number in closed:
            self._closed[number].start_window(hardware, span_ns)
        while (from_ns := until_ns) < end_ns:
            real_ns = from_ns + int(progress.skipped_ns)
            self._delete_files(real_ns)
            until_ns = min(from_ns + step_ns, end_ns)
            parts = [self._open[number].draw_arrivals(number, from_ns, real_ns, until_ns - from_ns) for number in opened]
            cost += portable_math.sum_sequentially(
                self._costs[n] * len(part) for n, part in zip(opened, parts, strict=True)
            )
            rows = parts[0] if len(parts) == 1 else state.Arrival.join(parts)
            if len(parts) > 1:
                rows = rows[np.argsort(rows["start_ns"], kind="stable")]
            count += len(rows)
            while (taken := loop.advance(self._cell.table.arrays, hardware.traffic, rows, until_ns)) >= 0:
                rows = rows[taken:]
                starved = int(progress.starved_load)
                progress.starved_load = -1
                if starved < 0 and progress.endings == len(hardware.traffic.endings):
                    self._emit_endings()
                elif starved < 0:
                    hardware.grow()
                else:
                    ahead_ns = min(until_ns - from_ns, end_ns - int(progress.now_ns))
                    self._closed[starved].supply(hardware.traffic, until_ns, ahead_ns)
        for number in closed:
            # Later windows must not starve because the rate has jumped, as it does when timeouts expire.
            max_charged = _MAX_OVERRUN * (1 + self._closed[number].estimate_requests(0, span_ns))
            started = self._closed[number].end_window(hardware.traffic, span_ns)
            cost += self._costs[number] * min(started, max_charged)
            count += started
        return count, cost

    def _choose_step_ns(self, active: list[int], span_ns: int) -> int:
        """Return the longest time for which requests are drawn, and their files stored, at once."""
        rate = portable_math.sum_sequentially(self._loads[number].rate for number in active)
        step_ns = BLOCK * SECOND / rate if rate else span_ns
        for number in active:
            if self._loads[number].expiry is not None and self._loads[number].rate:
                files = _EXPIRY_RATIO * int(self._cell.view.capacity_bytes.sum()) / self._demands[number].size_bytes
                step_ns = min(step_ns, max(1.0, files) * SECOND / self._loads[number].rate)
        return max(1, int(step_ns))

    def _change_loads(self) -> None:
        self._change()
        self._expect_loads()

    def _change_primaries(self, servers: Numbers) -> None:
        """Forget the load that was learned under the former primaries, which send all data of replicated chunks."""
        self._change()
        self._expect_loads(servers)

    def _cut_at_next(self, cuts: Iterator[int]) -> None:
        time_ns = next(cuts, self._duration_ns)
        if time_ns < self._duration_ns:
            self._sim.call_at(time_ns, self._cut, cuts)

    def _cut(self, cuts: Iterator[int]) -> None:
        self.end_segment()
        self._expect_loads()
        self._cut_at_next(cuts)

    def _expect_loads(self, senders: Numbers | None = None) -> None:
        active: dict[int, Demand] = {}
        for number in self._list_active_loads():
            demand = self._demands[number]
            load = self._loads[number]
            if isinstance(load, ClosedLoad):
                active[number] = replace(demand, rate=load.rate or demand.rate)
            else:
                factor = 1.0 if load.curve is None else load.curve.compute_factor(self._sim.now)
                active[number] = replace(demand, rate=demand.rate * factor)
        # Only open loads can offer more than the cluster serves.
        open_demands = [demand for number, demand in active.items() if number in self._open]
        self._offered = self.hardware.mean.estimate_offered_ratio(open_demands)
        self._max_offered = max(self._max_offered, self._offered)
        self.hardware.mean.expect(list(active.values()), senders)

    def _change(self) -> None:
        self._emit_at_cut()
        self._note_change()

    def _note_change(self) -> None:
        self._changed_ns = self._sim.now
        self._extra = _PER_CHANGE * self._reserve
        for load in self._closed.values():
            load.note_change()
        self.hardware.note_cluster()
        self._store_waiting()
        self._note_copies()
        self._note_groups()
        self._set_tick()

    def _note_groups(self) -> None:
        self.hardware.traffic.progress.blocked_share = self._cell.compute_blocked_share()

    def _copy_tick_ns(self) -> int:
        """How long the list of running copies is valid: a copy transfers nothing while it is being dispatched."""
        transfer_ns = int(8 * self._config.chunk_size * SECOND / self._copy_rate)
        return max(self._typical_dispatch_ns, transfer_ns // _TICKS_PER_COPY, 10 * MILLISECOND)

    def _find_long_segment_ns(self) -> int:
        """Return how long a segment may last beside copies, so that its window is worth its bookkeeping.

        A window keeps the copies on their disks and NICs. Real copies move on when they end, so a window may last as long
        as one copy. A longer window would let too long queues build up behind the copies.
        """
        share = self._compute_covered_ratio()
        if share == 1.0:
            return 0
        cost_per_s = portable_math.sum_sequentially(
            self._costs[n] * self._loads[n].rate for n in self._list_active_loads()
        )
        window_ns = min(_WINDOW_COST * SECOND / max(1.0, cost_per_s), self._cell.scheduler.estimate_copy_ns())
        # The less time is skipped, the closer the windows follow the real copies.
        window_ns = min(window_ns, self._copy_tick_ns() / share)
        return int(min(window_ns / share, _MAX_SEGMENT_RATIO * (self._sim.now - self._changed_ns)))

    def _find_idle_ns(self) -> int:
        """Return how long it is certain that no request is in flight, so that the running copies do not matter."""
        if self._closed or self._is_windowed or self.hardware.traffic.progress.timers:
            return 0
        next_ns = min((self._open[number].find_next_arrival_ns() for number in self._list_active_loads()), default=0)
        return self._done_ns + next_ns - self._sim.now

    def _is_light(self) -> bool:
        """Return whether the loads are open, are sampled in windows, and keep no disk or link busy."""
        return (
            self._is_windowed
            and not self._closed
            and max(self._offered, float(self.hardware.mean.busy_ratios.max())) <= _LIGHT_BUSY
        )

    def _find_sample_ns(self) -> int:
        """Return how long one sample of the running copies serves a light load in windows; 0 for other loads."""
        if not self._is_light():
            return 0
        # The copies may end long before the run does.
        return min(self._duration_ns // _COPY_SAMPLES, (self._sim.now - self._changed_ns) // _TICKS_PER_COPY)

    def _choose_first_segment_ns(self) -> int:
        """Return the length of the segment after a change, which a closed load may run at its highest rate."""
        budget = _PROBE * self._config.request_budget
        probes_ns = [
            self._closed[n].choose_probe_ns(budget / self._costs[n])
            for n in self._list_active_loads()
            if n in self._closed
        ]
        return min([_FIRST_SEGMENT_NS, *probes_ns])

    def _list_silent_segments_ns(self) -> Iterator[int]:
        """Yield the longest segment for each open load while servers are silent.

        All clients try such a server again at about the same time, so timeouts come in bursts that last one timeout. A
        window must not stand for longer than that, as far as the budget allows.
        """
        for number in self._list_active_loads():
            rate = self._loads[number].rate
            timeout_ns = int(find_timeouts_ns(self.hardware.traffic, number).max(initial=0))
            if number in self._open and rate and timeout_ns:
                yield max(timeout_ns, int(_MIN_WINDOW_REQUESTS * SECOND / (rate * self._compute_covered_ratio())))

    def _note_copies(self) -> None:
        self.hardware.note_copies()
        self._noted_ns = self._sim.now
        self._noted_clock_ns = int(self.hardware.traffic.progress.now_ns)
        self._noted_copies = self._count_bulk()

    def _count_bulk(self) -> int:
        """Return a measure of the bulk transfers: the running copies, and the links that jobs use."""
        jobs = self._cell.jobs
        return self._cell.scheduler.running_count + (0 if jobs is None else len(jobs.use.links))

    def _set_tick(self, *, copies_start: bool = False) -> None:
        """Set the latest end of the present segment. It also keeps the copies from running further ahead."""
        if self._tick is not None:
            self._tick.cancel()
        self._tick = None
        delays_ns = []
        if not self._list_active_loads() and not self.hardware.traffic.progress.timers:
            return
        self._plan_repair_share()
        # Without a reserve, more segments would only split the same requests.
        # A closed load needs short segments to measure its rate.
        if (self._is_windowed and self._extra > _ACCESSES) or self._cell.silent or self._closed or self._repair_share:
            delays_ns.append(max(self._choose_first_segment_ns(), (self._sim.now - self._changed_ns) // 3))
        if self._cell.silent and self._compute_covered_ratio() < 1.0:
            delays_ns += self._list_silent_segments_ns()
        if copies_start or self._is_copying or self._noted_copies:
            tick_ns = int(min(self._copy_tick_ns() / self._compute_covered_ratio(), self._duration_ns))
            delays_ns.append(max(tick_ns, self._find_long_segment_ns(), self._find_idle_ns(), self._find_sample_ns()))
        groups = self._cell.inactive_groups if self.hardware.traffic.progress.blocked_share else None
        if groups is not None and (out_ns := groups.find_next_out_ns(self._sim.now)) is not None:
            delays_ns.append(out_ns - self._sim.now)
        if delays_ns:
            self._tick = self._sim.start_timer(min(delays_ns), self.end_segment)

    def end_segment(self) -> None:
        """Simulate the requests up to now, and start the next segment."""
        self._catch_up()
        running = self._count_bulk()
        now_ns = self._sim.now
        # In short windows the copies advance with the loop's clock, so that queues have time to build up behind them.
        is_stale = (
            self.hardware.traffic.progress.weight == 1.0
            or 2 * (self.hardware.traffic.progress.now_ns - self._noted_clock_ns) >= self._copy_tick_ns()
            or now_ns - self._noted_ns > self._noted_ns - self._changed_ns
            or (self._cell.jobs is not None and len(self._cell.jobs.streams))
            or 4 * abs(running - self._noted_copies) > self._noted_copies
        )
        if is_stale and (running or self._noted_copies):
            self._note_copies()
        else:
            self.hardware.note_speeds()
        self._note_groups()
        self._set_tick()

    def _watch_copies(self) -> None:
        if self._cell.scheduler.open_count and not self._is_copying:
            self._set_tick(copies_start=True)

    def _watch_end_of_copies(self) -> None:
        scheduler = self._cell.scheduler
        was_copying = self._is_copying
        self._is_copying = bool(scheduler.running_count)
        if was_copying and not self._is_copying:
            self._sim.call_at(scheduler.clock_ns, self._change)
        elif not self._is_copying and scheduler.clock_ns == self._sim.now and self._cell.table.counts.unwritten_pieces:
            # Degraded writes are queued after each segment. If no copy starts, that must not shorten the next one.
            self._set_tick()

    # Facts

    def _sample(self) -> None:
        self.end_segment()
        self._emit()
        if self._sim.now == self._busy_start_ns:
            self.utilization.reset()
            for load in self._closed.values():
                load.settling.restart_counts()

    def _emit_completions(self, clock_ns: int, weight: float) -> None:
        """Report the loads that have become complete in this segment, whose window started at ``clock_ns``."""
        for number, load in list(self._incomplete.items()):
            row = self.hardware.traffic.loads[number]
            if self._is_over(load) and not row.in_flight:
                end_ns = self._done_ns + round(max(0, int(row.last_end_ns) - clock_ns) * weight)
                end_ns = min(self._sim.now, max(end_ns, load.stop_ns if load.left else 0))
                self.histograms.cut(end_ns + 1)
                self._sim.emit(LoadComplete(self._incomplete.pop(number).name, end_ns))

    def _is_over(self, load: OpenLoad | ClosedLoad) -> bool:
        return self._sim.now >= load.stop_ns or not load.left

    def _emit_window(self, until_ns: int) -> None:
        """Report the simulated span that ends at ``until_ns``. If that has passed, the span is moved to end now."""
        from_ns, count = self._window
        if count:
            self._sim.emit(RequestWindow(from_ns + self._sim.now - until_ns, count))
        self._window = until_ns, 0

    def _emit_at_cut(self) -> None:
        self.histograms.cut(self._sim.now)
        self._emit()

    def _emit_endings(self) -> None:
        traffic = self.hardware.traffic
        self.histograms.emit(traffic.endings[: traffic.progress.endings])
        traffic.progress.endings = 0

    def _emit(self) -> None:
        """End the segment, and emit the histograms since the last call."""
        self._catch_up()
        emit = self._sim.emit
        if self._emitted_ns == self._sim.now:
            return
        self._emit_window(self._sim.now)
        progress = self.hardware.traffic.progress
        if self._config.page_cache and progress.hits + progress.misses:
            emit(PageCacheUse(round(progress.hits), round(progress.misses)))
            progress.hits = progress.misses = 0.0
        self._emit_endings()
        for number in np.flatnonzero(self._without_file >= 1.0).tolist():
            load = self._loads[number]
            count = int(self._without_file[number])
            reason = "there was no file yet"
            emit(ArrivalsDropped(load.name, load.config.kind, reason, count, self._emitted_ns, self._sim.now))
            self._without_file[number] -= count
        self._emitted_ns = self._sim.now

    def _note_busiest(self, _time_ns: int, busiest: Busiest) -> None:
        # Copies and jobs may rightly fill what clients leave of a resource.
        has_copies = self._cell.scheduler.copies.links["busy_ns"].any() or self._cell.jobs is not None
        if self._open and busiest.busy_ratio > (0.95 if has_copies else TESTED_BUSY + 0.01):
            self._warn(
                "untested-utilization",
                f"{busiest.resource} ({busiest.resource_type}) is {busiest.busy_ratio:.0%} busy",
                TESTED_BUSY,
                "",
            )

    def _warn(self, code: str, found: str, tested: float, when: str) -> None:
        if not self.warnings:
            message = (
                f"{found}, but the batched model's latencies are tested only up to {tested:.0%}{when}: lower the "
                "arrival rate, or confirm the result with pangu.model: explicit"
            )
            self.warnings.append(create_warning(code, message))

    def _finish(self) -> None:
        sim = self._sim
        traffic = self.hardware.traffic
        self._emit()
        for offered, tested, when in (
            (self._max_offered, TESTED_BUSY, ""),
            (self._max_offered_in_repair, TESTED_BUSY_IN_REPAIR, " during a repair"),
        ):
            if offered > tested + 0.01:
                share = f"{offered:.0%} of the disks' time"
                self._warn(
                    UNTESTED_LOAD, f"without the gain from deeper queues the loads would take {share}", tested, when
                )
        self.utilization.emit()
        self._report_overload()
        if self.crowding.is_missed:
            message = f"{CROWDING_SHORTFALL.reason}: raise {REQUEST_BUDGET} to at least half of the run's requests"
            self.warnings.append(create_warning(WRITES_CROWD, message))
        if self.crowding.is_saturated:
            self.warnings.append(create_warning("saturating-writes", SATURATION_MESSAGE))
        for number, load in enumerate(self._loads):
            rows = traffic.requests[traffic.requests["load"] == number]
            ages_ms = (traffic.progress.now_ns - rows["start_ns"] + rows["extra_ns"]) // MILLISECOND
            for age_ms, count in np.transpose(np.unique(ages_ms, return_counts=True)).tolist():
                sim.emit(
                    Unfinished(Operation.kind, load.config.kind, load.name, max(0, sim.now - age_ms * MILLISECOND), count)
                )
            if number in self._incomplete and self._is_over(load):
                sim.emit(LoadComplete(load.name, sim.now))

    # Checks

    @property
    def has_skipped(self) -> bool:
        """Whether any time was skipped between windows."""
        return bool(self.hardware.traffic.progress.skipped_ns)

    def find_shortfalls(self, tables: Tables) -> Iterator[Shortfall]:
        """At the end of the run, yield what its windows do not support."""
        if not self.has_skipped:
            return
        yield from self._find_copy_shortfalls()
        overload = self._find_overload()
        if reason := self._find_transient(overload.queued_count if overload else 0) or self._find_unmoved_bytes(tables):
            yield Shortfall(key=REQUEST_BUDGET, reason=reason, metrics=REQUEST_METRICS)
            return
        lasting_ns = overload.extrapolated_ns if overload else 0.0
        if self._is_significant(self.hardware.backlogs.sum_extrapolated_ns() - lasting_ns):
            reason = "a disk or link is overloaded for a while, and the simulated windows shorten its backlog"
            yield Shortfall(key=REQUEST_BUDGET, reason=reason, metrics="pangu.*_latency_s.p99*")
        yield from find_small_samples(tables, self._loads)

    def _find_copy_shortfalls(self) -> Iterator[Shortfall]:
        """Yield a shortfall for each kind of copy that has so far competed with a backlog that the windows shorten."""
        for lane, name, metrics in TIMED_LANES:
            if self._is_significant(self.hardware.backlogs.beside_copies_ns[lane]):
                reason = f"requests pile up beside the {name} and slow it, but the simulated windows shorten that backlog"
                yield Shortfall(key=REQUEST_BUDGET, reason=reason, metrics=metrics)

    def find_crowding_shortfalls(self) -> Iterator[Shortfall]:
        """With weighted rows, yield a shortfall if open writes follow the fills and have piled up beside copies."""
        has_open_writes = any(load.config.kind == "write" for load in self._open.values())
        has_backlog = self._is_significant(self.hardware.backlogs.while_copying_ns)
        if self.crowding.prefers_emptier and has_open_writes and has_backlog:
            reason = "writes pile up on the servers that copies fill most slowly, and weighted rows distort that backlog"
            yield Shortfall(key=MAX_PIECES, reason=reason, metrics="pangu.*_latency_s.p99*")

    def _is_significant(self, backlogged_ns: float) -> bool:
        """Return whether so much work, extrapolated from backlogs, makes results depend on the length of the windows."""
        # Disks that are overloaded on average have their own warning.
        is_checked = self._max_offered <= TESTED_BUSY
        return is_checked and backlogged_ns > _MAX_TAIL_BIAS * self.hardware.sum_work_ns()

    def _find_overload(self) -> Overload | None:
        overload = self.hardware.backlogs.find_overload()
        return overload if overload and self._is_significant(overload.extrapolated_ns) else None

    def _report_overload(self) -> None:
        """Report a lasting overload as a result: it has no steady state that longer windows could reach."""
        if (overload := self._find_overload()) is None:
            return
        self._sim.emit(ShortenedBacklog(overload.from_ns))
        message = (
            f"{self._link_names[overload.link]} gets more requests than it serves. Backlogs build up from "
            f"{format_seconds(overload.from_ns / SECOND)} on, and the simulated windows shorten them, so latencies "
            "from then on are lower bounds: lower the arrival rate, or spread the requests over more disks"
        )
        self.warnings.append(create_warning("lasting-overload", message))

    def _find_transient(self, backlog_count: int) -> str:
        """Name a load for whose steady state the windows were too short, in a sentence; empty if there is none.

        ``backlog_count``: the requests that have not ended because of an overload.
        """
        for number, load in enumerate(self._loads):
            if isinstance(load, ClosedLoad):
                ratio = load.settling.stretched_ratio
            elif load.skipped and self._max_offered <= TESTED_BUSY:
                # The windows have started these requests, and never ended them. Overloaded disks have their own warning.
                queued_count = np.count_nonzero(find_queued(self.hardware.traffic, number))
                ratio = (queued_count - backlog_count) / max(1, load.simulated)
            else:
                continue
            if ratio > _MAX_BIAS:
                return f"the simulated windows are too short for the load {load.name} to reach a steady state"
        return ""

    def _find_unmoved_bytes(self, tables: Tables) -> str:
        """Say if the ended requests stand for more bytes than the links have carried; else return the empty string."""
        ended_bytes = tables.total(OperationBin.kind, "size_bytes", ok=True)
        if ended_bytes > (1 + _MAX_BIAS) * self.hardware.count_client_bytes():
            return "the weighted requests stand for more bytes than the clients' NICs have carried"
        return ""
