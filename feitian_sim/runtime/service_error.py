"""Service error: a tenant-facing service's rejection of a request, with the real service's error code."""

from feitian_sim.kernel import SimulatedError
from feitian_sim.kuafu import CallError
from feitian_sim.zhongkui.verify import Reason

#: The caller's capability has expired. The request may succeed once an authority has renewed it.
CAPABILITY_EXPIRED = "CapabilityExpired"


class ServiceError(SimulatedError):
    """A rejected request. ``code`` is an error code of the real service; ``text`` describes the problem."""

    def __init__(self, code: str, text: str = "") -> None:
        # SimPy recreates the exception of a failed process from its arguments.
        super().__init__(code, text)
        self.code = code
        self.text = text

    def __str__(self) -> str:
        return f"{self.code}: {self.text}" if self.text else self.code


def choose_denial_code(error: CallError, otherwise: str) -> str:
    """Return ``CAPABILITY_EXPIRED`` if the guard denied a call for that reason, else the service's code ``otherwise``."""
    return CAPABILITY_EXPIRED if error.kind == "denied" and error.text == Reason.EXPIRED else otherwise
