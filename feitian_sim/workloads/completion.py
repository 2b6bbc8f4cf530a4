"""Reports the planned end of a load, so that the idle time after it dilutes no rate and no utilisation."""

from collections.abc import Callable

from feitian_sim.kernel import LoadComplete
from feitian_sim.workloads.context import LoadContext


class Completion:
    """Emits :class:`LoadComplete` once: when the load ``is_over`` and ``is_idle``, or else at the end of the run.

    ``is_over()``: whether it will start no more operations. ``is_idle()``: whether those that it started have ended.
    """

    def __init__(
        self, context: LoadContext, name: str, is_over: Callable[[], bool], is_idle: Callable[[], bool] = lambda: True
    ) -> None:
        self._sim, self._name, self._is_over, self._is_idle = context.sim, name, is_over, is_idle
        self._is_emitted = False
        context.cells.at_load_stop.append(self.check)
        context.sim.final_probes.append(self._emit_if_over)

    def check(self) -> None:
        """Emit the fact if it is due. Call it when an operation ends; the platform calls it at each ``stop``."""
        if self._is_idle():
            self._emit_if_over()

    def _emit_if_over(self) -> None:
        if not self._is_emitted and self._is_over():
            self._is_emitted = True
            self._sim.emit(LoadComplete(self._name, self._sim.now))
