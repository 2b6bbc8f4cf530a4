"""Quota groups: their guaranteed resources, borrowing limits and users.

A group has a *minimum*: a share of the cluster that it is guaranteed on request. Other groups may borrow the unused part,
each up to its own *maximum*. A waiting request within its group's minimum is served first when resources are
freed, and if none are freed, borrowers are preempted (see :mod:`.preemption`). The minimums add up to at most the
whole cluster, so all can be met at once.
"""

import math
from collections.abc import Sequence
from typing import Annotated, Self

from pydantic import Field, model_validator

from feitian_sim.fuxi.scheduler.free_index import Shape
from feitian_sim.kernel import Ratio, SimulatedError, StrictModel
from feitian_sim.kernel.settings.marks import Acts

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
    maximum: Annotated[Ratio, Acts.CAPACITY] = Field(
        default=1.0,
        description="What it may use when others leave it idle (share of each resource of the cluster); default 100%. "
        "Source: Fuxi, VLDB 2014, sec. 3.4: other groups may use what is idle.",
    )
    users: tuple[str, ...] = Field(default=(), description="Users that may run applications in it (names); default: all.")

    @model_validator(mode="after")
    def _check_limits(self) -> Self:
        if self.minimum > self.maximum:
            raise ValueError(f"the minimum of group {self.name!r} is above its maximum")
        return self


class Group:
    """The state of one quota group. Each amount is a list with one entry per resource dimension.

    ``used``: the resources that its applications hold, including those being released. ``returning``: the part of
    ``used`` that is being released. ``claimed``: resources reserved for the group, in addition to ``used``. ``wanted``:
    resources that its applications are waiting for.
    """

    __slots__ = (
        "capped",
        "claimed",
        "config",
        "firm_claims",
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
        #: The part of ``claimed`` that counts against the maximum, so that victims do not get their quota back.
        self.firm_claims = [0] * dimensions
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
        """Recompute the minimum and maximum quota from the cluster's new total resources."""
        # Updated in place: the fairness policy reads the same list.
        self.minimum[:] = [apply_share(whole, self.config.minimum) for whole in totals]
        if self.config.maximum < 1:
            self.maximum = [apply_share(whole, self.config.maximum) for whole in totals]
        self.allow_overcommit()

    def allow_overcommit(self) -> None:
        """Tolerate the current usage even if it exceeds the maximum quota, because no grant caused the excess."""
        self.overcommitted = list(self.used)

    def admits(self, user: str) -> bool:
        """Whether ``user`` may run applications in this group."""
        return not self.users or user in self.users

    def count_room(self, shape: Shape) -> int | None:
        """Return how many more processes of ``shape`` the maximum quota allows, or None if unlimited."""
        if self.maximum is None:
            return None
        return shape.fit(self.compute_room_below_maximum())

    def compute_room_below_maximum(self) -> list[int]:
        """Return what the group may still be granted, per dimension. It must have a maximum."""
        assert self.maximum is not None
        amounts = zip(self.maximum, self.used, self.firm_claims, strict=True)
        return [maximum - used - claimed for maximum, used, claimed in amounts]

    def count_grantable(self, shape: Shape, claimed: int) -> int:
        """Return how many of the firmly ``claimed`` processes of ``shape`` the maximum allows now."""
        if self.maximum is None:
            return claimed
        return min(claimed, shape.fit([maximum - used for maximum, used in zip(self.maximum, self.used, strict=True)]))

    def count_guaranteed(self, shape: Shape) -> int:
        """Return how many more processes of ``shape`` fit within the group's guaranteed (minimum) quota."""
        return shape.fit([sure - used for sure, used in zip(self.minimum, self.used, strict=True)])

    def over_minimum(self) -> bool:
        """Whether the group exceeds its minimum quota in any dimension, excluding resources being released."""
        return max(self.compute_usage_above_minimum()) > 0

    def compute_usage_above_minimum(self) -> list[int]:
        """Return the usage above the minimum quota per dimension, excluding resources being released."""
        return [used - back - sure for used, back, sure in zip(self.used, self.returning, self.minimum, strict=True)]

    def is_deficit(self, above: Sequence[int]) -> bool:
        """Whether a usage that is ``above`` the minimum by these amounts reaches it in no resource."""
        amounts = zip(above, self.minimum, strict=True)
        return max((amount for amount, minimum in amounts if amount or minimum), default=0) < 0

    def predict_use(self) -> list[int]:
        """Return the usage per dimension once the pending releases and reservations are complete."""
        amounts = zip(self.used, self.returning, self.claimed, strict=True)
        return [used - back + claimed for used, back, claimed in amounts]

    def count_entitled(self, shape: Shape) -> int:
        """Return how many more processes of ``shape`` fit within the minimum quota, beside the planned usage."""
        return shape.fit([minimum - used for minimum, used in zip(self.minimum, self.predict_use(), strict=True)])

    def compute_excess_over_maximum(self, shape: Shape) -> list[int]:
        """Return by how much one more process of ``shape`` would exceed the maximum quota; <= 0 if it fits."""
        over = [0] * len(self.used)
        if self.maximum is not None:
            for dimension, amount in shape.needs:
                planned = self.used[dimension] - self.returning[dimension] + self.claimed[dimension]
                over[dimension] = planned + amount - self.maximum[dimension]
        return over

    def is_overbooked(self, shape: Shape) -> bool:
        """Whether the planned usage exceeds the maximum in a resource that ``shape`` needs."""
        over = self.compute_excess_over_maximum(shape)
        return any(over[dimension] > amount for dimension, amount in shape.needs)

    def check(self) -> None:
        """Raise AssertionError if an amount is negative or the usage exceeds the group's limit."""
        for amounts in (self.used, self.returning, self.claimed):
            assert min(amounts) >= 0, f"group {self.name}: a negative amount: {amounts}"
        if self.maximum is not None:
            for used, maximum, overcommitted in zip(self.used, self.maximum, self.overcommitted, strict=True):
                assert used <= max(maximum, overcommitted), (
                    f"group {self.name} uses {used}, it may borrow up to {maximum}"
                )


def build_groups(configs: Sequence[QuotaGroupConfig], dimensions: int) -> dict[str, Group]:
    """Build the quota groups by name; if none is configured, one group admits all users and owns the cluster."""
    if not configs:
        configs = (QuotaGroupConfig(name=DEFAULT, minimum=1.0),)
    return {config.name: Group(config, dimensions) for config in configs}


def apply_share(whole: int, share: float) -> int:
    """Return ``share`` (0 to 1) of ``whole``, rounded down; 29 % of 100 is 29, although ``0.29 * 100`` is less."""
    amount = whole * share
    return int(amount + 2 * math.ulp(amount))


def add(amounts: list[int], shape: Shape, count: int) -> None:
    """Add the resources of ``count`` processes of ``shape`` to ``amounts``; a negative count subtracts."""
    for dimension, amount in shape.needs:
        amounts[dimension] += amount * count
