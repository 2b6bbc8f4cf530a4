"""Metrics of packages: how long they take to arrive, and from where they come."""

import numpy as np

from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, compute_ratio


def create_package_metrics(subsystem: str, since: str, source: str) -> tuple[Metric, Metric]:
    """Return the package metrics of a subsystem that publishes ``<subsystem>.package_fetched``.

    Two phrases are inserted into the metric definitions: ``since`` names the event that starts a fetch, and ``source``
    names the origin of packages.
    """
    fetched = f"{subsystem}.package_fetched"

    def measure_fetch_time(tables: Tables) -> Measured:
        return tables.collect_durations(tables.select_after_warmup(fetched).get("took_s"), fetched)

    def from_peers(tables: Tables) -> Measured:
        columns = tables.select_after_warmup(fetched)
        return (
            compute_ratio(float(np.sum(columns["peers_bytes"])), float(np.sum(columns["size_bytes"])))
            if columns
            else None
        )

    return (
        Metric(
            f"{subsystem}.package_fetch_s",
            "s",
            f"Time from {since} until all of it is on the machine's disk, before it is unpacked, of packages that "
            f"arrived after the warm-up ({fetched}). A package that had not arrived counts with the time until the end "
            "of the run.",
            measure_fetch_time,
            statistics=True,
            label=f"{subsystem.capitalize()} package download",
            category="duration",
            better="lower",
        ),
        Metric(
            f"{subsystem}.package_peers_ratio",
            "ratio",
            f"Share of the bytes of packages that machines got from other machines, not from {source}, after the warm-up "
            f"({fetched}).",
            from_peers,
            label=f"{subsystem.capitalize()} package bytes from peers",
            category="share",
        ),
    )
