"""Finds the databases that never became available during a simulation run, and the reason."""

from collections.abc import Iterator

from feitian_sim.kernel import SECOND, Stalled, compute_stall_cutoff_s
from feitian_sim.kernel.measures.metric import Tables, select_rows


def find_stalls(tables: Tables) -> Iterator[Stalled]:
    """The databases whose primary has never served."""
    requested, before_s = tables.columns("rds.database_requested"), compute_stall_cutoff_s(tables)
    if not requested:
        return
    served = dict.fromkeys(tables.read_column("rds.primary_ready", "database").tolist())
    for name, since_s in zip(requested["database"].tolist(), requested["time_s"].tolist(), strict=True):
        cause = next((text for kind in _REASONS if (text := _find_last_error(tables, kind, name))), "")
        if name not in served and (since_s < before_s or cause):
            reason = cause or "no primary serves it"
            yield Stalled("rds", f"database ({name})", 1, round(since_s * SECOND), reason)


#: Facts that say why, in their column ``text``.
_REASONS = ("rds.restore_failed", "rds.instance_rejected")


def _find_last_error(tables: Tables, kind: str, name: str) -> str:
    error_rows = select_rows(tables.columns(kind), database=name)
    return str(error_rows["text"][-1]) if error_rows and len(error_rows["text"]) else ""
