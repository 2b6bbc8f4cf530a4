"""Publishes what a load has used of its file, and tells the reader of a run which share of the work was left out."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from feitian_sim.kernel import Simulation
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity, create_warning
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import format_quantity, pluralize
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.workloads.facts import MixDropped, MixRead, SettingUnused, WorkDropped, WorkRead

if TYPE_CHECKING:
    from feitian_sim.workloads.traces.account import TraceAccount

#: Rows that cannot be used get a warning from this share of the work on. Those of unknown work count by their number.
_WARNED_SHARE = 0.02


def emit_work(sim: Simulation, load: str, account: TraceAccount) -> None:
    """Publish how much work a load's file has, and how much of it was left out for each reason."""
    if not account.measure:
        return
    total = account.kept_work + sum_sequentially(loss.work for loss in account.losses.values())
    sim.emit(WorkRead(load, account.measure, account.rows, total, account.kept_work))
    for reason, loss in sorted(account.losses.items(), key=lambda item: (-item[1].work, item[0])):
        sim.emit(WorkDropped(load, reason, loss.cause, loss.rows, loss.unknown_rows, loss.work))


def emit_request_account(sim: Simulation, load: str, account: TraceAccount) -> None:
    """Publish the rows and the work that a load has used of a request trace, or of the file of its mix."""
    sim.emit(MixRead(load, account.rows, account.kept))
    for reason, rows in sorted(account.dropped.items()):
        sim.emit(MixDropped(load, reason, rows))
    emit_work(sim, load, account)


def diagnose_files(tables: Tables) -> Iterator[Diagnostic]:
    """Yield for each load what it has left out of its file: a note, or a warning if that may change the results."""
    drops = _list_facts(tables, WorkDropped)
    for read in _list_facts(tables, WorkRead):
        if own := [drop for drop in drops if drop.load == read.load]:
            yield _diagnose_drops(read, own)
    for unused in _list_facts(tables, SettingUnused):
        message = f"workload {unused.load} does not follow {unused.setting}: {unused.consequence}"
        yield create_warning("setting-unused", message, subject=f"{unused.load}: {unused.setting}")


def _list_facts[Kind: (WorkRead, WorkDropped, SettingUnused)](tables: Tables, kind: type[Kind]) -> list[Kind]:
    columns = (tables.read_column(kind.kind, name).tolist() for name in kind.field_names)
    return [kind(*row) for row in zip(*columns, strict=True)]


def _diagnose_drops(read: WorkRead, drops: list[WorkDropped]) -> Diagnostic:
    whole = read.work or 1.0
    unfit = [drop for drop in drops if drop.cause == "cluster"]
    unusable = [drop.work / whole + drop.unknown_rows / read.rows for drop in drops if drop.cause == "file"]
    bound = "at least " if any(drop.unknown_rows for drop in drops) else ""
    share = _format_share(sum_sequentially(drop.work for drop in drops) / whole)
    reasons = "; ".join(_describe_drop(drop, whole) for drop in drops)
    message = f"workload {read.load} leaves out {bound}{share} of the {read.measure} in its file: {reasons}"
    # Beside a short window of a long trace, the share of the whole would look harmless.
    if (unfit_work := sum_sequentially(drop.work for drop in unfit)) and any(drop.cause == "selection" for drop in drops):
        message += f". Of what arrives in the run, {_format_share(unfit_work / (unfit_work + read.kept_work))} cannot run"
    severity = Severity.WARNING if unfit or sum_sequentially(unusable) >= _WARNED_SHARE else Severity.NOTE
    return Diagnostic(code="trace-work-dropped", severity=severity, message=message, subject=read.load)


def _describe_drop(drop: WorkDropped, whole: float) -> str:
    share = "at least " * bool(drop.unknown_rows) + _format_share(drop.work / whole)
    return (
        f"{drop.reason} ({pluralize(drop.rows, 'row')}, {'share unknown' if drop.unknown_rows == drop.rows else share})"
    )


def _format_share(share: float) -> str:
    return format_quantity(share, "ratio")
