"""Helpers of Pangu loads: their clients, their files, and the execution of an operation."""

from feitian_sim.hardware import TrafficClass
from feitian_sim.kernel import SimulatedError, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.loads.files import DatasetFiles, Files, OwnFiles
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import RegularAnswer
from feitian_sim.workloads.load_driver import Ended


class _FilesByLoad(dict[str, OwnFiles]):
    """The files that each load has written, by the name of the load."""


def create_pangu_clients(
    context: LoadContext, load: str, count: int, traffic_class: TrafficClass = "normal"
) -> list[PanguClient]:
    """Create clients named ``load-0``, ``load-1``, ..., assigned round-robin to the client machines."""
    cell = context.cell(PanguCell)
    return [
        cell.client(context.client_machine(number), f"{load}-{number}", load, traffic_class) for number in range(count)
    ]


def get_own_files(context: LoadContext, load: str) -> OwnFiles:
    """Return the list of files written by ``load``."""
    return context.shared(_FilesByLoad).setdefault(load, OwnFiles(context.sim))


def files(context: LoadContext, load: str, over: str) -> Files:
    """Return the files selected by ``over``: "dataset", "own", or the name of another load."""
    if over == "dataset":
        return DatasetFiles(context.sim, context.cell(PanguCell))
    return get_own_files(context, load if over == "own" else over)


def note_answer(sim: Simulation, load: str, error: SimulatedError) -> None:
    """Report ``error`` as a regular answer to the history load ``load`` if it only reveals the state of a file."""
    if getattr(error, "code", None) in ("no-node", "exists", "not-empty", "busy", "beyond-end", "fenced", "sealed"):
        sim.trace(RegularAnswer, load, str(error))


def run_and_report(operation: Steps, ended: Ended) -> Steps:
    """Execute an operation, and report whether it succeeded."""
    try:
        yield from operation
    except SimulatedError:
        ended(False)
    else:
        ended(True)
