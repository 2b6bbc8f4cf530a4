"""Facts of the loads on the hardware alone."""

from feitian_sim.kernel import Fact, fact


@fact("hardware.flow")
class FlowFinished(Fact):
    """A flow of a replayed trace has delivered all its bytes."""

    id: int
    src: str
    dst: str
    size_bytes: int
    start_ns: int
    finish_ns: int


@fact("hardware.flow_failed")
class FlowFailed(Fact):
    """A flow of a replayed trace has failed."""

    id: int
    src: str
    dst: str
    reason: str


@fact("hardware.request")
class RequestServed(Fact):
    """A request of a ``requests`` load was served: it waited ``waited_ns``, then took ``service_ns``."""

    machine: str
    arrived_ns: int
    waited_ns: int
    service_ns: int
