"""Redundancy schemes against brute force and published numbers."""

from math import comb

import numpy as np
import pytest

from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.redundancy import mask_of, parse_redundancy

SMALL = ["replicas-1", "replicas-3", "rs-4-2", "rs-6-3", "lrc-6-2-2", "lrc-4-2-3", "lrc-6-3-1", "lrc-4-1-2"]


@pytest.mark.parametrize("name", SMALL)
def test_margin_is_one_less_than_the_fewest_further_losses_that_are_fatal(name: str) -> None:
    scheme = parse_redundancy(name)
    masks = np.arange(1 << scheme.width)
    fatal = masks[scheme.mask_fatal(masks)]
    expected = [int(np.bitwise_count(fatal & ~mask).min()) - 1 for mask in masks]
    assert scheme.compute_margins(masks.astype(np.uint16)).tolist() == expected
    assert [scheme.compute_margin(mask) for mask in masks.tolist()] == expected
    by_size = np.bincount(np.bitwise_count(fatal), minlength=scheme.width + 1)
    assert [scheme.count_fatal_sets(size) for size in range(scheme.width + 1)] == by_size.tolist()
    lost = np.array(
        [
            [mask >> piece & 1 and scheme.reads(piece, mask) is None for piece in range(scheme.data_count)]
            for mask in masks.tolist()
        ]
    )
    assert scheme.count_lost(masks).tolist() == lost.sum(axis=1).tolist()
    by_size = np.bincount(np.bitwise_count(masks[lost[:, 0] > 0]), minlength=scheme.width + 1)
    assert [scheme.losing_sets(size) for size in range(scheme.width + 1)] == by_size.tolist()


@pytest.mark.parametrize("name", SMALL)
def test_a_repair_reads_pieces_that_are_there_and_as_many_as_are_counted(name: str) -> None:
    scheme = parse_redundancy(name)
    masks = np.arange(1 << scheme.width)
    for piece in range(scheme.width):
        counts = scheme.read_counts(np.full(len(masks), piece), masks).tolist()
        for mask, count in enumerate(counts):
            reads = scheme.reads(piece, mask) or ()
            assert len(reads) == count
            assert not mask_of(reads) & (mask | 1 << piece)


def test_lrc_has_the_published_properties() -> None:
    """Huang et al., ATC 2012, sec. 2: any three losses and 86 % of four are decoded; a repair reads half of k."""
    for name, local in (("lrc-6-2-2", 3), ("lrc-12-2-2", 6)):
        scheme = parse_redundancy(name)
        assert scheme.fewest_fatal == 4
        assert round(1 - scheme.count_fatal_sets(4) / comb(scheme.width, 4), 2) == 0.86
        assert len(scheme.reads(0, 0) or ()) == local
    assert parse_redundancy("lrc-12-2-2").data_share_ratio == 0.75


@pytest.mark.parametrize(
    ("name", "phrase"),
    [
        ("raid-5", "write replicas-3, rs-6-3"),
        ("rs-6", "write replicas-3, rs-6-3"),
        ("rs-1-2", "write replicas-3"),
        ("rs-6-0", "no parity"),
        ("rs-60-3", "at most 62"),
        ("lrc-7-2-2", "equal local groups"),
        ("replicas-0", "1 to 8"),
    ],
)
def test_a_wrong_name_is_rejected_with_the_remedy(name: str, phrase: str) -> None:
    with pytest.raises(ValueError, match=phrase):
        PanguConfig(redundancy=name)


def test_the_scheme_of_a_scenario_is_its_replicas_unless_it_names_another() -> None:
    assert PanguConfig(replicas=2).scheme.name == "replicas-2"
    assert PanguConfig(replicas=3, redundancy="replicas-4").replicas == 4
    coded = PanguConfig(redundancy="rs-6-3")
    assert (coded.replicas, coded.scheme.width) == (3, 9)
