"""Shares the loaded scenarios between the tests that read all shipped files."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from feitian_sim.scenario import Loaded, load


@cache
def load_once(path: Path) -> Loaded:
    """Load a file of the checkout. The result is shared: do not change or run it."""
    return load(path)
