"""Pure logic of a rolling release: picks instances to add and remove while the desired number serves.

Instances of the released version are added first, as many at once as the surge allows. For each new instance that has
been healthy for a while, an instance of another version is removed. If all instances have the same version, the same rule
adds missing instances and removes surplus ones.

Source: Deployment of Kubernetes with maxUnavailable 0.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from feitian_sim.services.ace.control.records import AppInstance, Application


@dataclass(frozen=True, slots=True)
class Step:
    """Next step: how many instances of the released version to create, and which instances to remove."""

    new_instances: int
    leaving: tuple[str, ...]


def choose_next_step(
    application: Application, available: Collection[str], in_flight: Mapping[str, int], surge: int
) -> Step | None:
    """Return the next step of the rolling release, or None if there is nothing to do now.

    ``available`` names the instances that have been healthy for a while. ``in_flight`` holds the number of requests in
    flight at each instance.
    """
    staying, wanted = application.staying, application.wanted
    new = [instance for instance in staying if instance.version == application.version]
    old = [instance for instance in staying if instance.version != application.version]
    new_instances = max(0, min(wanted - len(new), wanted + surge - len(staying)))
    missing = [instance.name for instance in new if instance.name not in available]
    # Unavailable old instances leave first, as long as enough others remain that serve or will serve.
    leaving = [instance.name for instance in old if instance.name not in available][
        : max(0, len(staying) - wanted - len(missing))
    ]
    spare = len([instance for instance in staying if instance.name in available]) - wanted
    if spare > 0:
        leaving += _sort_by_in_flight([instance for instance in old if instance.name in available], in_flight)[:spare]
    too_many = len(new) - wanted
    if too_many > 0:
        serving = [instance for instance in new if instance.name in available]
        leaving += (missing[::-1] + _sort_by_in_flight(serving, in_flight))[:too_many]
    return Step(new_instances, tuple(leaving)) if new_instances or leaving else None


def _sort_by_in_flight(instances: Collection[AppInstance], in_flight: Mapping[str, int]) -> list[str]:
    """Return the instance names, sorted by number of in-flight requests, fewest first."""
    return sorted([instance.name for instance in instances], key=lambda name: in_flight.get(name, 0))


def is_complete(application: Application, available: Collection[str]) -> bool:
    """Whether all instances have the released version, and the desired number is available."""
    staying = application.staying
    is_new = all(instance.version == application.version for instance in staying)
    return is_new and len([instance for instance in staying if instance.name in available]) >= application.wanted
