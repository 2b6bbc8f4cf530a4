"""A file that is written only under the version that its writer knows."""

from feitian_sim.nuwa.versioned_file import VersionedFile
from tests.support.nuwa.nuwa_harness import Harness


def test_of_two_writers_the_one_that_did_not_see_the_last_change_writes_nothing() -> None:
    """Both make the file, one succeeds; after a new read the other may write too."""
    harness = Harness()
    one, two = (VersionedFile(harness.client(name=name), "/state") for name in ("one", "two"))
    assert harness.do(one.read).error == "no-node"
    assert harness.do(one.write, b"1").ok
    assert harness.do(two.write, b"2").error == "exists"
    assert harness.do(two.read).value == b"1"
    assert harness.do(two.write, b"2").ok
    assert harness.do(one.write, b"3").error == "bad-version"
    assert harness.do(one.read).value == b"2"
    assert harness.do(one.write, b"3").ok
    assert harness.do(one.write, b"4").ok
