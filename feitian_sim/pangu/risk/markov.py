"""The closed form of a Markov chain, against which :mod:`.verdict` checks the methods where it applies."""

from collections.abc import Sequence

import numpy as np

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.distributions import Exponential
from feitian_sim.pangu.redundancy import LocalReconstruction, Redundancy
from feitian_sim.pangu.risk.config import StatedRepair
from feitian_sim.pangu.risk.counting import is_apart
from feitian_sim.pangu.risk.estimates import Estimate
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.sources import Source


def compute_markov_mttdl_s(scheme: Redundancy, lifetime_s: float, repair_s: float, *, is_serial: bool) -> float:
    """Mean time to data loss of one redundancy group, from a Markov chain with exponential lifetimes and repairs.

    Valid for redundancy schemes in which only the number of missing replicas or fragments matters.
    """
    total_s, step_s = 0.0, 0.0
    for missing in range(scheme.fewest_fatal):
        # The mean time from ``missing`` missing pieces to one more.
        repairs = (min(missing, 1) if is_serial else missing) / repair_s
        step_s = (1 + repairs * step_s) * lifetime_s / (scheme.width - missing)
        total_s += step_s
    return total_s


def solve_markov_chain(
    layout: Layout, sources: Sequence[Source], repair: StatedRepair | None, horizon_s: float
) -> Estimate | None:
    """Return a Markov chain's expected number of lost chunks or stripes, or None if that model does not apply.

    The model needs exponential lifetimes and repair times, and interchangeable replicas or erasure-coded fragments.
    """
    scheme = layout.scheme
    if repair is None or not isinstance(repair.time, Exponential) or isinstance(scheme, LocalReconstruction):
        return None
    injections = sum(float(source.injections.sum()) for source in sources)
    for source in sources:
        is_steady = np.ptp(source.injections) <= 1e-9 * source.injections[0] and (source.member >= 0).all()
        if (
            source.effect != "loss"
            or source.unit == "rack"
            or source.times_s
            or not source.is_single
            or not is_steady
            or not is_apart(layout, source)
        ):
            return None
    if not injections:
        return None
    repair_s = repair.time.compute_mean() / SECOND
    mttdl_s = compute_markov_mttdl_s(scheme, horizon_s / injections, repair_s, is_serial=repair.order == "serial")
    # The chain has no horizon, at whose end cycles are cut off.
    return Estimate.exact(layout.groups * horizon_s / mttdl_s).widen(scheme.width * repair_s / horizon_s)
