"""The times at which a server starts copies under ``pangu.repair.periodic_dispatch``, in both models."""

from feitian_sim.kernel.jit.compiled import inlined

#: The golden ratio, whose multiples spread the servers evenly over the period.
_PHASE_STEP = 0.6180339887498949


@inlined
def compute_periodic_wait_ns(mean_ns: int, server: int, now_ns: int) -> int:
    """Return the time until a server next starts copies, which it does every ``2 * mean_ns``."""
    period_ns = max(1, 2 * mean_ns)
    return (int(server * _PHASE_STEP % 1.0 * period_ns) - now_ns) % period_ns
