"""Contract tests for erasure codes and repair plans."""

from itertools import combinations, product

import numpy as np

from feitian_sim.kernel import MIB, ScenarioError, Simulation
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.recovery.repair_plan import PieceRepair, RepairPlan, route_and_check
from feitian_sim.pangu.redundancy import Redundancy, mask_of
from feitian_sim.process_lock import hold_process_lock

#: Sets of losses that are tried, of each size.
_SETS = 100


@hold_process_lock()
def check_erasure_code(code: Redundancy) -> None:
    """Raise AssertionError if an erasure code breaks a rule, for a sample of the sets of missing pieces.

    Decoding and repair must use only surviving pieces, which cover the rebuilt one, and must agree on whether it can be
    rebuilt. A further loss must not make a piece decodable. A code that survives any m losses must read at least the
    cut-set bound (Dimakis et al., IEEE Trans. Inf. Theory 2010). The test computes no bytes, so it does not prove that
    a code with these properties exists.
    """
    stream, k, width = Simulation(1).stream("testing.erasure_code"), code.data_count, code.width
    for losses in range(1, width - k + 2):
        drawn = {tuple(sorted(np.argsort(stream.uniforms(width))[:losses].tolist())): None for _ in range(_SETS)}
        for lost in combinations(range(width), 1) if losses == 1 else drawn:
            missing, order = mask_of(lost), np.argsort(stream.uniforms(width)).tolist()
            readable = [piece for piece in lost if _check_piece(code, piece, missing, order)]
            assert losses > 1 or readable, f"piece {lost[0]} cannot be rebuilt although all others survive"
            assert losses <= width - k or len(readable) < losses, f"a stripe is decoded from {k - 1} pieces, and k is {k}"
            for piece, other in product(readable, lost):
                is_monotone = other == piece or code.reads(piece, missing ^ 1 << other) is not None
                assert is_monotone, f"piece {piece} can be rebuilt without {lost}, but not if {other} survives"


def _check_piece(code: Redundancy, piece: int, missing: int, order: list[int]) -> bool:
    """Check the reads for one missing piece, and return whether it can be rebuilt."""
    where = f"for piece {piece}, with the missing pieces {missing:#b},"
    reads, repair = code.reads(piece, missing, order), code.repair_reads(piece, missing, order)
    assert (reads, repair) == (code.reads(piece, missing, order), code.repair_reads(piece, missing, order)), (
        f"{where} two calls give different answers"
    )
    assert (reads is None) == (repair is None) == (code.reads(piece, missing) is None), (
        f"{where} reads, repair_reads and reads in the default order disagree on whether it can be rebuilt"
    )
    if reads is None or repair is None:
        return False
    for method, parts in (("reads", dict.fromkeys(reads, range(code.sub_pieces()))), ("repair_reads", repair)):
        fault = code.find_fault(piece, missing, parts)
        assert not fault, f"{where} {method} {fault}"
    return True


@hold_process_lock()
def check_repair_plan(plan: RepairPlan) -> None:
    """Raise AssertionError if a repair plan breaks a rule, for 1 to 20 helpers in several layouts and piece sizes.

    Every tree must lead from all helpers to the target. The same repair must give the same trees, the view must stay
    unchanged, and ``rank_servers`` must return a number for each server.
    """
    for per_rack, count, length_bytes in product((1, 4, 24), (1, 2, 3, 6, 10, 20), (0, 1, 64 * MIB)):
        servers = np.arange(24)
        view = ClusterView([f"s{server}" for server in servers], servers // per_rack, servers // per_rack, [1 << 40] * 24)
        view.alive[:], view.clones_out[:] = True, servers % 3
        before = {name: value.copy() for name, value in vars(view).items() if isinstance(value, np.ndarray)}
        # Helpers need not be consecutive, and the last two share a server.
        helpers = {2 * number + 1: 1 + 7 * min(number, 18) % 23 for number in range(count)}
        repair = PieceRepair(length_bytes, helpers, 0, view)
        try:
            assert route_and_check(plan, repair) == route_and_check(plan, repair), "the same repair gives different trees"
        except ScenarioError as error:
            raise AssertionError(str(error)) from None
        assert np.shape(plan.rank_servers(view, 0)) == (view.count,), "rank_servers must return a cost for each server"
        for name, value in before.items():
            assert np.array_equal(getattr(view, name), value), f"the plan has changed view.{name}"
