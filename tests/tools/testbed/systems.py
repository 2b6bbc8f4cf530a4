"""The systems of the testbed, and the JSON form of their experiments."""

import random
from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from tests.tools.testbed import experiment as storage
from tests.tools.testbed.generator import draw_pair
from tests.tools.testbed.postgresql import PostgresqlExperiment
from tests.tools.testbed.prometheus import PrometheusExperiment
from tests.tools.testbed.quorum import EtcdExperiment, ZooKeeperExperiment
from tests.tools.testbed.service import ServiceExperiment
from tests.tools.testbed.slurm import SlurmExperiment
from tests.tools.testbed.spark import SparkExperiment

AnyExperiment = storage.Experiment | ServiceExperiment
_SERVICE_CLASSES: tuple[type[ServiceExperiment], ...] = (
    EtcdExperiment,
    ZooKeeperExperiment,
    SlurmExperiment,
    SparkExperiment,
    PostgresqlExperiment,
    PrometheusExperiment,
)
SERVICES = {service.system: service for service in _SERVICE_CLASSES}
SYSTEMS = ("ceph", "hdfs", *SERVICES)


def draw(system: str, seed: int, number: int) -> dict[str, AnyExperiment]:
    """Draw experiment ``number`` of a round, which for storage is a pair. The keys are the names of their folders."""
    name = f"{system}-{seed}-{number}"
    if system in SERVICES:
        return {name: SERVICES[system].draw(random.Random(f"{system} {seed} {number}"), number)}
    first, second = draw_pair(system, seed, number)
    return {f"{name}-a": first, f"{name}-b": second}


def parse_experiment(fields: Mapping[str, Any]) -> AnyExperiment:
    """Return the experiment with these fields. Raises ValueError, or TypeError for an unknown field."""
    system = fields.get("system") if isinstance(fields, Mapping) else None
    if system not in SYSTEMS:
        raise ValueError(f"system: expected {', '.join(SYSTEMS)}; found {system!r}")
    if system in SERVICES:
        return SERVICES[system](**{name: value for name, value in fields.items() if name != "system"})
    return storage.Experiment(**fields)


def list_fields(experiment: Any) -> dict[str, Any]:
    """Return the input of :func:`parse_experiment`. Its values are numbers, strings and booleans."""
    return {"system": experiment.system} | asdict(experiment)
