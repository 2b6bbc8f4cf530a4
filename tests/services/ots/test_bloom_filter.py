"""Bloom filters against the closed form of their errors."""

from math import exp

import pytest

from feitian_sim.services.ots.partition.bloom_filter import BloomFilter, hash_key

KEYS = 100_000


def hashes(prefix):
    """Hashes of so many keys."""
    return [hash_key(b"%s%d" % (prefix, number)) for number in range(KEYS)]


@pytest.mark.slow
@pytest.mark.parametrize(("bits", "probes", "published"), [(10, 7, 0.0082), (8, 6, 0.0216), (5, 3, 0.092)])
def test_errors_are_those_of_the_closed_form(bits, probes, published):
    """(1 - e^(-k/b))^k; the values are published for the same numbers of bits and about as many probes."""
    bloom = BloomFilter.of(hashes(b"in"), bits)
    assert bloom.probes == probes
    assert len(bloom.bits) == bits * KEYS / 8
    assert all(bloom.may_have(hashed) for hashed in hashes(b"in"))
    errors = sum(bloom.may_have(hashed) for hashed in hashes(b"out")) / KEYS
    assert errors == pytest.approx((1 - exp(-probes / bits)) ** probes, rel=0.1)
    assert errors == pytest.approx(published, rel=0.1)
