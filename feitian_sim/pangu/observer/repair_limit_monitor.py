"""Measures for how long repair runs, and why it waits (:mod:`..repair_limits`), when each transfer is simulated."""

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.flows.engine import Flow
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.observer.masters import Masters
from feitian_sim.pangu.recovery import repair_limits as limits


class RepairLimitMonitor:
    """Measures the waits of repair in one Pangu cluster, at constant cost per master decision and transfer."""

    def __init__(self, datacenter: DataCenter, masters: Masters, config: PanguConfig) -> None:
        self._machines = datacenter.machines
        self._sim = datacenter.sim
        self._masters = masters
        self._config = config
        # The one of ``LIMITS`` to which the time since the last decision counts.
        self._limit = limits.NONE
        self._since_ns = 0
        self._durations_ns = [0] * len(limits.LIMITS)
        # The transfers of repairs in flight, until one of them has moved a byte.
        self._flows: set[Flow] = set()
        self._has_moved_bytes = False
        datacenter.network.observe_background(self)
        self._sim.final_probes.append(self._emit)

    def update(self) -> None:
        """Record the current repair state. Call after each master decision and when a term starts or ends."""
        self._account()
        core = self._masters.core
        running, waits_for = (0, limits.NONE) if core is None else core.get_repair_state()
        if running and waits_for != limits.STARTS:
            self._limit = limits.RUNNING
        else:
            self._limit = waits_for if waits_for in limits.WAITS else limits.NONE

    def _account(self) -> None:
        if self._limit != limits.NONE:
            self._durations_ns[self._limit] += self._sim.now - self._since_ns
        self._since_ns = self._sim.now

    def on_flow_started(self, flow: Flow) -> None:
        """Start tracking a background transfer if its target is receiving a repair clone."""
        core = self._masters.core
        target = flow.machines[-1].index
        # Client machines are not in the view.
        if self._has_moved_bytes or core is None or max(flow.machines[0].index, target) >= core.context.view.count:
            return
        view = core.context.view
        # The primary of a backfill receives the pieces from which it rebuilds one.
        is_gathering = self._config.code is not None and view.clones_out[target] and core.context.stripe_policy.backfills
        if view.clones_in[target] or is_gathering:
            self._flows.add(flow)

    def on_flow_ended(self, flow: Flow) -> None:
        """Record whether a tracked transfer that is about to end has moved a byte."""
        if flow in self._flows:
            self._flows.remove(flow)
            self._has_moved_bytes |= flow.carried_bytes > 0

    def _emit(self) -> None:
        self._account()
        durations_s = [duration_ns / SECOND for duration_ns in self._durations_ns]
        has_moved_bytes = self._has_moved_bytes or any(flow.carried_bytes for flow in self._flows)
        max_dispatch_ns = self._config.typical_dispatch_ns * (1 + self._config.repair.dispatch_spread)
        if not has_moved_bytes and self._durations_ns[limits.RUNNING] > max_dispatch_ns:
            # The copies are past their dispatch, so they have all failed.
            durations_s[limits.RETRIES] += durations_s[limits.RUNNING]
            durations_s[limits.RUNNING] = 0.0
        limits.emit_limits(self._sim, self._config, durations_s)
        if (core := self._masters.core) is not None and (
            blocked := core.context.repair.groups.report_blocks()
        ) is not None:
            for fact in blocked.summarize([disk for machine in self._machines for disk in machine.disks]):
                self._sim.emit(fact)
