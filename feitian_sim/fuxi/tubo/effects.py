"""The actions that the Tubo's state machine returns and its driver (:mod:`.server`) executes."""

from feitian_sim.fuxi.process_table import LocalApp, Process
from feitian_sim.kernel import record


@record
class Start:
    """Launch a process; ``Tubo.up`` or ``Tubo.failed`` is called with the outcome."""

    process: Process


@record
class Kill:
    """End a process; ``Tubo.gone`` is called when it is gone."""

    process: Process


@record
class NotifyApp:
    """Notify an application master of processes that have ended (``app.gone``)."""

    app: LocalApp


@record
class AllowanceApplied:
    """The Tubo has applied a change in granted resources; for checkers."""

    app: str
    unit: int
    delta: int


Effect = Start | Kill | NotifyApp | AllowanceApplied
