"""The argument of a subsystem's ``invariants(context)`` function."""

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.eventual_invariant import Core
from feitian_sim.checking.liveness import Recoverable


class InvariantContext:
    """The check's configuration, and the state that the liveness invariants of one run share."""

    def __init__(self, config: CheckConfig) -> None:
        self.config = config
        self.recoverable = Recoverable()
        #: None if the run has no liveness phase. Liveness invariants must then be left out.
        self.core = None if config.liveness is None else Core(config, self.recoverable)
