"""Quota groups: what each is guaranteed, what it may borrow, and its users.

A group has a *minimum*: a share of the cluster that it gets on request. Others may borrow what it does not use, each up
to its *maximum*. A waiting request that stays within its group's minimum is *owed*: it goes first when something is
freed, and if nothing is, borrowers are preempted (see :mod:`.preemption`). The minimums add up to at most the whole
cluster, so that all can be met at once.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Self

from pydantic import Field, model_validator

from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.kernel import Ratio, SimulatedError, StrictModel

DEFAULT = "default"


class AccessDenied(SimulatedError):
    """The user may not run anything in this quota group, or there is no such group; the message says which."""


class QuotaGroupConfig(StrictModel):
    """A group of users that shares a part of the cluster."""

    name: str = Field(description="The group's name.")
    minimum: Ratio = Field(
        default=0.0,
        description="What the group is always guaranteed (share of each resource of the cluster); default 0%. "
        "Source: Fuxi, VLDB 2014, sec. 3.4: the minimum quota.",
    )
    maximum: Ratio = Field(
        default=1.0,
        description="What it may use when others leave it idle (share of each resource of the cluster); default 100%. "
        "Source: Fuxi, VLDB 2014, sec. 3.4: other groups may use what is idle.",
    )
    users: tuple[str, ...] = Field(default=(), description="Users that may run applications in it (names); default: all.")

    @model_validator(mode="after")
    def _ordered(self) -> Self:
        if self.minimum > self.maximum:
            raise ValueError(f"the minimum of group {self.name!r} is above its maximum")
        return self


class Group:
    """The state of one quota group. Amounts are in the order of the cell's dimensions.

    ``used``: everything that its applications hold, with what is returning. ``returning``: the part of ``used`` that is
    being given back. ``claimed``: what is reserved for it, in addition to ``used``. ``wanted``: what its
    units wait for.
    """

    __slots__ = (
        "capped",
        "claimed",
        "config",
        "holding",
        "maximum",
        "minimum",
        "name",
        "overcommitted",
        "returning",
        "used",
        "users",
        "wanted",
    )  # fmt: skip

    def __init__(self, config: QuotaGroupConfig, dimensions: int) -> None:
        self.config = config
        self.name = config.name
        self.users = frozenset(config.users)
        self.used = [0] * dimensions
        self.returning = [0] * dimensions
        self.claimed = [0] * dimensions
        self.wanted = [0] * dimensions
        self.minimum = [0] * dimensions
        #: Priority -> how many units of it are held, without those that are returning.
        self.holding: dict[int, int] = {}
        #: None: it may use the whole cluster.
        self.maximum: list[int] | None = None
        #: Whether one of its units may be waiting only because of the maximum.
        self.capped = False
        #: Use that is accepted above the maximum, since no grant caused it: the cluster shrank, or was recovered so.
        self.overcommitted = [0] * dimensions

    def resize(self, totals: Sequence[int]) -> None:
        """The resources of the cluster have changed: compute the minimum and the maximum."""
        # Updated in place: the fairness policy reads the same list.
        self.minimum[:] = [int(whole * self.config.minimum) for whole in totals]
        if self.config.maximum < 1:
            self.maximum = [int(whole * self.config.maximum) for whole in totals]
        self.allow_overcommit()

    def allow_overcommit(self) -> None:
        """Accept the present use even above the maximum: no grant caused it."""
        self.overcommitted = list(self.used)

    def admits(self, user: str) -> bool:
        """Whether a user may run applications in it."""
        return not self.users or user in self.users

    def room(self, shape: Shape) -> int | None:
        """The number of further units of a shape that quota allows; None: any number."""
        if self.maximum is None:
            return None
        return shape.fit([maximum - used for maximum, used in zip(self.maximum, self.used, strict=True)])

    def owed(self, shape: Shape) -> int:
        """The number of further units of a shape that are within its minimum."""
        return shape.fit([sure - used for sure, used in zip(self.minimum, self.used, strict=True)])

    def over_minimum(self) -> bool:
        """Whether it uses more than its minimum in any dimension, without what is returning."""
        return max(self.above_minimum()) > 0

    def above_minimum(self) -> list[int]:
        """The excess over its minimum, without what is returning."""
        return [used - back - sure for used, back, sure in zip(self.used, self.returning, self.minimum, strict=True)]

    def over_maximum(self, shape: Shape) -> list[int]:
        """The excess over its maximum with one more of a shape; zero or less: there is none."""
        over = [0] * len(self.used)
        if self.maximum is not None:
            for dimension, amount in shape.needs:
                planned = self.used[dimension] - self.returning[dimension] + self.claimed[dimension]
                over[dimension] = planned + amount - self.maximum[dimension]
        return over

    def check(self) -> None:
        """Raises AssertionError when its counts cannot be right."""
        for amounts in (self.used, self.returning, self.claimed):
            assert min(amounts) >= 0, f"group {self.name}: a negative amount: {amounts}"
        if self.maximum is not None:
            for used, maximum, overcommitted in zip(self.used, self.maximum, self.overcommitted, strict=True):
                assert used <= max(maximum, overcommitted), (
                    f"group {self.name} uses {used}, it may borrow up to {maximum}"
                )


def groups_of(configs: Sequence[QuotaGroupConfig], dimensions: int) -> dict[str, Group]:
    """All groups by name. Without any in the scenario there is one, which admits every user and owns the cluster."""
    if not configs:
        configs = (QuotaGroupConfig(name=DEFAULT, minimum=1.0),)
    return {config.name: Group(config, dimensions) for config in configs}


def add(amounts: list[int], shape: Shape, count: int) -> None:
    """``amounts += count`` of a shape; a negative count takes away."""
    for dimension, amount in shape.needs:
        amounts[dimension] += amount * count


def vector_of(amounts: Sequence[int]) -> Vector:
    """Amounts as a vector, which will not change any more."""
    return tuple(amounts)
