"""Portable math: sum, logarithm, exponential, power and normal quantile with the same bits on every machine.

``math`` and numpy call the C library or vector code, whose last bits differ between CPUs and versions. Here everything is
argument reduction (``frexp``/``ldexp``, exact) and a fixed series of ``+ - * /``, which IEEE 754 rounds alike everywhere.
Scalar and array versions do the same operations in the same order, so both give the same bits. The error is within 2 ulp
for log and exp (tests compare with mpmath).

Sources: normal quantile, Wichura, Algorithm AS 241 (PPND16), Applied Statistics 37 (1988); normal tail, Hart's algorithm
5666 and a continued fraction, as in West, "Better approximations to cumulative normal functions", Wilmott (2005).
"""

import math
from collections.abc import Iterable
from functools import reduce
from operator import add

import numpy as np
import numpy.typing as npt

FloatArray = npt.NDArray[np.float64]

#: ln 2 in two parts: the first has trailing zero bits, so that a multiple of it is exact.
_LN2_HI = 6.93147180369123816490e-01
_LN2_LO = 1.90821492927058770002e-10
_INVERSE_LN2 = 1.44269504088896338700e00
_SQRT_HALF = 0.7071067811865476
#: Coefficients of the series of the logarithm, the last first.
_LOG_SERIES = tuple(1.0 / (2 * term - 1) for term in range(13, 0, -1))
#: Divisors of the series of the exponential, the last first.
_EXP_SERIES = tuple(float(term) for term in range(16, 0, -1))


def sum_sequentially(values: Iterable[float]) -> float:
    """Sum from left to right. Python's ``sum`` of floats is compensated, so its bits differ from those of a loop."""
    return reduce(add, values, 0.0)


def log(value: float) -> float:
    """Natural logarithm of a positive, finite ``value``. Raises ValueError otherwise."""
    if not 0.0 < value < math.inf:
        raise ValueError(f"log of {value!r}: a positive finite number is needed")
    mantissa, exponent = math.frexp(value)
    if mantissa < _SQRT_HALF:
        mantissa, exponent = mantissa * 2.0, exponent - 1
    return _log_core(mantissa, float(exponent))


def logs(values: FloatArray) -> FloatArray:
    """Apply :func:`log` to each element, with bit-identical results."""
    mantissa, exponent = np.frexp(values)
    low = mantissa < _SQRT_HALF
    mantissa = np.where(low, mantissa * 2.0, mantissa)
    shifted = np.where(low, exponent - 1, exponent).astype(np.float64)
    return _log_core(mantissa, shifted)


def exp(value: float) -> float:
    """Return e raised to ``value``; returns 0.0 on underflow and raises OverflowError on overflow."""
    if value < -745.0:
        return 0.0
    if value > 709.7:
        raise OverflowError(f"exp({value!r}) is too large for a double")
    power = math.floor(value * _INVERSE_LN2 + 0.5)
    return math.ldexp(_evaluate_exp_series(value, float(power)), int(power))


def exps(values: FloatArray) -> FloatArray:
    """Apply :func:`exp` to each element, with bit-identical results."""
    if values.size and float(values.max()) > 709.7:
        raise OverflowError(f"exp({float(values.max())!r}) is too large for a double")
    clipped = np.maximum(values, -745.0)
    power = np.floor(clipped * _INVERSE_LN2 + 0.5)
    result = np.ldexp(_evaluate_exp_series(clipped, power), power.astype(np.int32))
    return np.where(values < -745.0, 0.0, result)


def power(base: float, exponent: float) -> float:
    """``base ** exponent`` for a positive base."""
    return exp(exponent * log(base))


def powers(bases: FloatArray, exponent: float) -> FloatArray:
    """Apply :func:`power` to each element, with bit-identical results."""
    return exps(exponent * logs(bases))


def normal_quantiles(probabilities: FloatArray) -> FloatArray:
    """Return the standard normal quantile of each probability in (0, 1)."""
    centred = probabilities - 0.5
    middle = centred * _evaluate_rational(0.180625 - centred * centred, _A, _B)
    tail = np.where(centred < 0.0, probabilities, 1.0 - probabilities)
    radius = np.sqrt(-logs(tail))
    near = _evaluate_rational(radius - 1.6, _C, _D)
    far = _evaluate_rational(radius - 5.0, _E, _F)
    outside = np.where(radius <= 5.0, near, far)
    outside = np.where(centred < 0.0, -outside, outside)
    return np.where(np.abs(centred) <= 0.425, middle, outside)


def normal_tail_logs(values: FloatArray) -> FloatArray:
    """Return ln P(Z > x) for each element x of ``values``, where Z is a standard normal variable.

    The probability has a relative error under 1e-8 and never underflows to zero.
    """
    size = np.abs(values)
    near = np.minimum(size, _NEAR)
    # The tail over exp(-size**2 / 2).
    fraction = np.maximum(size, _NEAR) + 0.65
    for term in range(4, 0, -1):
        fraction = np.maximum(size, _NEAR) + term / fraction
    scaled = np.where(size < _NEAR, _evaluate_rational(near, _G, _H), 1.0 / (fraction * _SQRT_TWO_PI))
    upper = logs(scaled) - size * size / 2
    # Below the mean, take the complement.
    return np.where(values >= 0, upper, logs(1.0 - exps(upper)))


def _log_core[Real: (float, FloatArray)](mantissa: Real, exponent: Real) -> Real:
    ratio = (mantissa - 1.0) / (mantissa + 1.0)
    square = ratio * ratio
    series = square * 0.0 + _LOG_SERIES[0]
    for coefficient in _LOG_SERIES[1:]:
        series = series * square + coefficient
    return exponent * _LN2_HI + (2.0 * ratio * series + exponent * _LN2_LO)


def _evaluate_exp_series[Real: (float, FloatArray)](value: Real, power: Real) -> Real:
    rest = (value - power * _LN2_HI) - power * _LN2_LO
    series = rest * 0.0 + 1.0
    for divisor in _EXP_SERIES:
        series = series * rest / divisor + 1.0
    return series


def _evaluate_rational[Real: (float, FloatArray)](value: Real, top: tuple[float, ...], bottom: tuple[float, ...]) -> Real:
    numerator = value * 0.0 + top[-1]
    for coefficient in top[-2::-1]:
        numerator = numerator * value + coefficient
    denominator = value * 0.0 + bottom[-1]
    for coefficient in bottom[-2::-1]:
        denominator = denominator * value + coefficient
    return numerator / denominator


_A = (
    3.3871328727963666080e0,
    1.3314166789178437745e2,
    1.9715909503065514427e3,
    1.3731693765509461125e4,
    4.5921953931549871457e4,
    6.7265770927008700853e4,
    3.3430575583588128105e4,
    2.5090809287301226727e3,
)
_B = (
    1.0,
    4.2313330701600911252e1,
    6.8718700749205790830e2,
    5.3941960214247511077e3,
    2.1213794301586595867e4,
    3.9307895800092710610e4,
    2.8729085735721942674e4,
    5.2264952788528545610e3,
)
_C = (
    1.42343711074968357734e0,
    4.63033784615654529590e0,
    5.76949722146069140550e0,
    3.64784832476320460504e0,
    1.27045825245236838258e0,
    2.41780725177450611770e-1,
    2.27238449892691845833e-2,
    7.74545014278341407640e-4,
)
_D = (
    1.0,
    2.05319162663775882187e0,
    1.67638483018380384940e0,
    6.89767334985100004550e-1,
    1.48103976427480074590e-1,
    1.51986665636164571966e-2,
    5.47593808499534494600e-4,
    1.05075007164441684324e-9,
)
_E = (
    6.65790464350110377720e0,
    5.46378491116411436990e0,
    1.78482653991729133580e0,
    2.96560571828504891230e-1,
    2.65321895265761230930e-2,
    1.24266094738807843860e-3,
    2.71155556874348757815e-5,
    2.01033439929228813265e-7,
)
_F = (
    1.0,
    5.99832206555887937690e-1,
    1.36929880922735805310e-1,
    1.48753612908506148525e-2,
    7.86869131145613259100e-4,
    1.84631831751005468180e-5,
    1.42151175831644588870e-7,
    2.04426310338993978564e-15,
)
#: From here on the normal tail is a continued fraction.
_NEAR = 7.07106781186547
_SQRT_TWO_PI = 2.506628274631000502
_G = (
    220.206867912376,
    221.213596169931,
    112.079291497871,
    33.912866078383,
    6.37396220353165,
    0.700383064443688,
    3.52624965998911e-2,
)
_H = (
    440.413735824752,
    793.826512519948,
    637.333633378831,
    296.564248779674,
    86.7807322029461,
    16.064177579207,
    1.75566716318264,
    8.83883476483184e-2,
)
