"""An attempt that the network has delayed gets the answer that its retry got, also if that was a rejection."""

import pytest

from feitian_sim.pangu.client.retry import PanguRejected
from feitian_sim.pangu.messages.blocks import CreateBlocks
from feitian_sim.pangu.messages.master import CreateFile, DeleteFile, RenameFile
from tests.support.pangu.cell_harness import MIB, CellHarness


@pytest.mark.parametrize(
    ("message", "code"),
    [
        (DeleteFile("/d/new", "late"), "no-node"),
        (RenameFile("/d/new", "/d/other", "late"), "no-node"),
        (CreateFile("/d/old", "late"), "exists"),
        (CreateBlocks("/d/old", MIB, 4096, "late"), "exists"),
    ],
)
def test_a_rejected_change_never_takes_effect(message, code):
    harness = CellHarness()
    client = harness.client()

    def attempt():
        with pytest.raises(PanguRejected) as rejection:
            yield from client._change("change", message.path, message)
        return rejection.value.code

    harness.do(client.create("/d/old"))
    assert harness.do(attempt()) == [code]
    harness.do(client.rename("/d/old", "/d/new"))
    assert harness.do(attempt()) == [code]
    assert harness.do(client.list("/d/")) == [("new",)]
