"""Hand-made fact tables of incidents."""

import numpy as np

from feitian_sim.kernel.measures.metric import Column, Tables


def tables(**kinds: dict[str, Column]) -> Tables:
    return Tables(lambda kind: kinds.get(kind.replace(".", "_"), {}), duration_s=100.0)


def started(kind: str, *times_s: float, target: str = "r0/m0/d0") -> dict[str, Column]:
    texts = {"fault": "f0", "kind": kind, "target": target}
    columns = {name: np.array([text] * len(times_s), dtype=object) for name, text in texts.items()}
    return {"time_s": np.array(times_s), **columns}
