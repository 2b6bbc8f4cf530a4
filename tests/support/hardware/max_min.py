"""A brute-force solver of max-min fair rates."""

from fractions import Fraction


def brute_force(paths: list[list[int]], capacity: list[float], weight: list[float], cap: list[float]) -> list[float]:
    """Raise one common level in exact fractions, freeze what is bound, repeat: the definition, and slow."""
    exact_capacity = [Fraction(value) for value in capacity]
    rate: list[Fraction | None] = [None] * len(paths)
    while any(value is None for value in rate):
        growing = [flow for flow, value in enumerate(rate) if value is None]
        levels: list[Fraction] = []
        for link, room in enumerate(exact_capacity):
            demand = sum(Fraction(weight[flow]) * paths[flow].count(link) for flow in growing if link in paths[flow])
            used = sum((value or 0) * paths[flow].count(link) for flow, value in enumerate(rate) if link in paths[flow])
            levels.append((room - used) / demand if demand else Fraction(10**30))
        bound = {flow: min(levels[link] for link in paths[flow]) for flow in growing}
        for flow in growing:
            if cap[flow] != float("inf"):
                bound[flow] = min(bound[flow], Fraction(cap[flow]) / Fraction(weight[flow]))
        level = min(bound.values())
        for flow in growing:
            if bound[flow] == level:
                rate[flow] = level * Fraction(weight[flow])
    return [float(value) for value in rate if value is not None]
