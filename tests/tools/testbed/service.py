"""The description of an experiment on a service, whose results are single values such as the length of an outage."""

import random
from abc import ABC, abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, ClassVar, NamedTuple, Self


@dataclass(frozen=True, slots=True)
class Observable:
    """A quantity that is measured on the real system, and the metric that predicts it.

    ``name`` identifies it in the recording. ``given``: the overrides of the scenario for it, as in a validation.
    """

    name: str
    label: str
    metric: str
    given: Mapping[str, Any] = field(default_factory=dict)


class Measurement(NamedTuple):
    """The product and its version, and by the name of each observable its samples, in the unit of its metric."""

    version: str
    samples: Mapping[str, list[float]]


class ServiceExperiment(ABC):
    """A subclass is a frozen dataclass with a default for each field, and raises ValueError for impossible values.

    Its module imports only the standard library.
    """

    system: ClassVar[str]
    #: The programs that it needs, with their Debian packages.
    programs: ClassVar[Mapping[str, str]]
    #: A prediction is the mean of so many runs.
    runs: ClassVar[int] = 5

    @classmethod
    @abstractmethod
    def draw(cls, rng: random.Random, number: int) -> Self:
        """Draw experiment ``number`` of a round."""

    @classmethod
    def list_missing(cls) -> list[str]:
        """Return what this machine lacks besides ``programs``."""
        return []

    @abstractmethod
    def build_scenario(self, name: str) -> dict[str, Any]:
        """Return the scenario, with its ``question``: the system's preset, and what its operator knows."""

    @abstractmethod
    def list_observables(self) -> list[Observable]:
        """Return the quantities that are compared."""

    @abstractmethod
    def measure(self) -> Measurement:
        """Run the real system in a :func:`.lab.open_lab`. Raises LabError."""
