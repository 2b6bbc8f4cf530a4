"""What a report needs to know about the methods that estimate durability."""

from feitian_sim.pangu.durability.verdict import FEWEST_EFFECTIVE, NAMES

__all__ = ["FEWEST_EFFECTIVE", "NAMES"]
