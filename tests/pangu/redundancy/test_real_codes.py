"""Our rules of codes against a library that codes real bytes (PyECLib, with Intel's ISA-L)."""

from itertools import combinations

import numpy as np
import pytest
from pyeclib.ec_iface import ECDriver, ECDriverError

from feitian_sim.pangu.redundancy import LocalReconstruction, mask_of, parse_redundancy

CODES = ["rs-4-2", "rs-6-3", "rs-10-4", "lrc-4-2-1", "lrc-6-2-2", "lrc-12-2-2"]


class RealStripe:
    """Random bytes, coded by the library; pieces are in our order."""

    def __init__(self, name: str) -> None:
        self.code = code = parse_redundancy(name)
        k, parities = code.data_count, code.width - code.data_count
        self.index = list(range(code.width))
        if isinstance(code, LocalReconstruction):
            self.driver = ECDriver(k=k, m=parities, ec_type="isa_l_rs_lrc", local_parity=code.local_count)
            # The library has the global parities first.
            self.index[k:] = [*range(k + code.global_count, code.width), *range(k, k + code.global_count)]
        else:
            self.driver = ECDriver(k=k, m=parities, ec_type="isa_l_rs_cauchy")
        self.data = np.random.default_rng(1).bytes(64 * k)
        fragments = self.driver.encode(self.data)
        self.pieces = [fragments[index] for index in self.index]

    def decodes(self, missing: tuple[int, ...]) -> bool:
        try:
            return (
                self.driver.decode([content for piece, content in enumerate(self.pieces) if piece not in missing])
                == self.data
            )
        except ECDriverError:
            return False

    def rebuilds(self, piece: int, reads: tuple[int, ...]) -> bool:
        try:
            return self.driver.reconstruct([self.pieces[read] for read in reads], [self.index[piece]]) == [
                self.pieces[piece]
            ]
        except ECDriverError:
            return False


@pytest.mark.slow
@pytest.mark.parametrize("name", CODES)
def test_a_set_of_losses_is_fatal_exactly_if_the_bytes_cannot_be_decoded(name: str) -> None:
    real = RealStripe(name)
    code = real.code
    for losses in range(code.width - code.data_count + 2):
        for missing in combinations(range(code.width), losses):
            assert code.is_fatal(mask_of(missing)) != real.decodes(missing), missing


@pytest.mark.slow
@pytest.mark.parametrize("name", CODES)
def test_the_pieces_that_a_repair_reads_give_the_bytes_of_the_piece(name: str) -> None:
    real = RealStripe(name)
    code, orders = real.code, np.random.default_rng(2)
    for losses in range(1, code.width - code.data_count + 1):
        for missing in combinations(range(code.width), losses):
            for piece in missing:
                reads = code.reads(piece, mask_of(missing), orders.permutation(code.width).tolist())
                if reads is None:
                    assert not real.rebuilds(piece, tuple(piece for piece in range(code.width) if piece not in missing))
                else:
                    assert real.rebuilds(piece, reads), (piece, missing, reads)


@pytest.mark.parametrize("name", CODES)
def test_the_repair_of_a_single_loss_needs_every_piece_that_it_reads(name: str) -> None:
    real = RealStripe(name)
    for piece in range(real.code.width):
        reads = real.code.reads(piece, 0)
        assert reads is not None
        assert not any(real.rebuilds(piece, fewer) for fewer in combinations(reads, len(reads) - 1))
