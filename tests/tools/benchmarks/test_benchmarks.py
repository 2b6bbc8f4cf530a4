"""The benchmarks can be started as ``make bench`` starts them, without pytest."""

import subprocess
import sys

import pytest

from tests.support.paths import REPOSITORY
from tests.tools.benchmarks import __main__ as command
from tests.tools.benchmarks import kernel
from tests.tools.benchmarks.line import Line

IMPORT_ALL = """
from importlib import import_module
from tests.tools.benchmarks.__main__ import PARTS
for part in PARTS:
    import_module(f"tests.tools.benchmarks.{part}").lines
"""


@pytest.mark.release
def test_every_part_can_be_imported():
    repository = REPOSITORY
    done = subprocess.run([sys.executable, "-c", IMPORT_ALL], cwd=repository, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(("value", "peer", "code"), [(1, "", 0), (3, "SimGrid", 0), (3, "", 1)])
def test_only_a_regression_fails_the_command(value, peer, code, monkeypatch):
    monkeypatch.setattr(command, "load_solver", lambda: None)
    monkeypatch.setattr(kernel, "lines", lambda: [Line("an event", value, "x", "a timeout", at_most=2, peer=peer)])
    assert command.main(["kernel"]) == code
