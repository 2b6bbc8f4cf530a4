"""The portable functions against arbitrary precision, and scalar against array."""

import statistics

import mpmath
import numpy as np
import pytest

from feitian_sim.kernel import portable_math
from feitian_sim.kernel.portable_math import sum_sequentially

VALUES = np.concatenate([10.0 ** np.linspace(-300, 300, 1201), np.linspace(0.5, 2.0, 501), 1 + 2.0 ** -np.arange(1, 52)])
EXPONENTS = np.concatenate([np.linspace(-700, 709, 1201), np.linspace(-1, 1, 401), 2.0 ** -np.arange(1, 60)])


def ulps(found: float, exact: mpmath.mpf) -> float:
    return float(abs(mpmath.mpf(found) - exact) / mpmath.mpf(float(np.spacing(abs(float(exact))))))


def test_log_is_within_two_ulp():
    with mpmath.workprec(200):
        assert max(ulps(portable_math.log(v), mpmath.log(mpmath.mpf(v))) for v in VALUES.tolist() if v != 1.0) <= 2
    assert portable_math.log(1.0) == 0.0


def test_exp_is_within_two_ulp():
    with mpmath.workprec(200):
        assert max(ulps(portable_math.exp(v), mpmath.exp(mpmath.mpf(v))) for v in EXPONENTS.tolist()) <= 2


def test_power_is_close_over_a_wide_range():
    with mpmath.workprec(200):
        for base in (1e-9, 0.3, 1.7, 12345.6):
            for exponent in (-3.5, 0.7, 1 / 3, 8.0):
                exact = mpmath.mpf(base) ** mpmath.mpf(exponent)
                assert abs(mpmath.mpf(portable_math.power(base, exponent)) / exact - 1) < 1e-13


def test_scalar_and_array_give_the_same_bits():
    uniforms = (np.arange(4001) + 0.5) / 4001
    assert portable_math.logs(VALUES).tolist() == [portable_math.log(v) for v in VALUES.tolist()]
    assert portable_math.exps(EXPONENTS).tolist() == [portable_math.exp(v) for v in EXPONENTS.tolist()]
    assert portable_math.powers(uniforms, 0.7).tolist() == [portable_math.power(v, 0.7) for v in uniforms.tolist()]


def test_normal_quantile_agrees_with_the_standard_library():
    normal = statistics.NormalDist()
    uniforms = [*np.linspace(1e-9, 1 - 1e-9, 999).tolist(), 1e-30, 1e-200]
    expected = [normal.inv_cdf(uniform) for uniform in uniforms]
    assert portable_math.normal_quantiles(np.array(uniforms)).tolist() == pytest.approx(expected, rel=1e-13, abs=1e-13)


def test_normal_tail_is_close_however_small_it_is():
    values = np.concatenate([np.linspace(-9, 40, 491), [7.07, 7.08, 300.0]])
    with mpmath.workprec(200):
        exact = [float(mpmath.log(mpmath.erfc(mpmath.mpf(v) / mpmath.sqrt(2)) / 2)) for v in values.tolist()]
    # The logarithm of the tail: a difference is a relative error of the tail.
    assert portable_math.normal_tail_logs(values) == pytest.approx(exact, rel=1e-15, abs=1e-8)


def test_out_of_range_is_rejected():
    for value in (0.0, -1.0, float("inf"), float("nan")):
        with pytest.raises(ValueError, match="positive finite"):
            portable_math.log(value)
    with pytest.raises(OverflowError):
        portable_math.exp(710.0)
    assert portable_math.exp(-800.0) == 0.0


def test_a_plain_sum_is_not_compensated():
    assert sum_sequentially([1e16, 1.0, -1e16]) == 0.0
