"""The context of cells that tests build by themselves, without a scenario."""

from typing import Any

from feitian_sim.hardware import DataCenter
from feitian_sim.runtime.cell_context import CellContext


class ContextWithoutNuwa(CellContext):
    """A context whose elections are held by a double."""

    def __init__(self, datacenter: DataCenter, kuafu: Any, identities: Any, held_by: Any) -> None:
        super().__init__(datacenter, kuafu, identities)
        self._held_by = held_by

    def election(self, service: str, directory: str, session_ns: int) -> Any:
        return self._held_by


def context_of(datacenter: DataCenter, cells: dict[type, Any] | None = None) -> CellContext:
    """A context of hardware alone, with doubles in place of ``cells``."""
    context = CellContext(datacenter, None, None)  # type: ignore[arg-type]
    context.cells.update(cells or {})
    return context
