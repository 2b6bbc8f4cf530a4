"""Layouts of the risk engine from bare rows."""

import numpy as np

from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.testing.placement import cluster


def create_layout(scheme, rows, device_count, weight=1):
    """Each device is a server in a rack of its own, and each piece has 1000 bytes."""
    return Layout(cluster([1] * device_count), scheme, rows, np.full((len(rows), scheme.data_count), 1000), weight)
