"""Prints the keys and metrics of this version: ``python -m tests.tools.released_names > tests/released_names.txt``.

``tests/scenario/test_renamed.py`` checks that each name of the last release still exists, or names its replacement.
"""

from feitian_sim.experiments.planning.risk.figures import METRICS as DURABILITY_METRICS
from feitian_sim.scenario.design_rows import DESIGN_ROWS
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.reference.explain import list_described_keys
from feitian_sim.scenario.reference.glossary import CHOICES
from feitian_sim.scenario.source.schema_walk import index_fields


def list_keys() -> set[str]:
    """Return the keys, kinds and policy options. A key that several sections share has only its shortest path."""
    keys = {key for key, _ in list_described_keys()}
    for key, policies in CHOICES.items():
        for kind, policy in policies.items():
            keys.add(f"{key}.{kind}")
            keys.update(f"{key}.{kind}.{option}" for option in index_fields(policy) if option != "kind")
    return keys


def list_metrics() -> set[str]:
    """Return the ids of the metrics of runs and studies."""
    return {*build_metric_table().list_ids(), *(metric.name for metric in DURABILITY_METRICS), *DESIGN_ROWS}


if __name__ == "__main__":
    print("\n".join(sorted(list_keys() | list_metrics())))
