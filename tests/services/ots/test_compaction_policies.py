"""Compaction policies against the closed forms of write amplification and of space."""

import pytest

from feitian_sim.services.ots.partition.compaction_policies import POLICIES, LevelledCompaction, TieredCompaction
from feitian_sim.testing import check_compaction_policy
from feitian_sim.testing.compaction import ModelPartition


@pytest.mark.slow
@pytest.mark.parametrize("kind", POLICIES)
def test_each_policy_keeps_the_rules(kind):
    check_compaction_policy(POLICIES[kind]())


def test_a_policy_that_lets_newer_rows_pass_older_ones_is_found_out():
    class Careless(LevelledCompaction):
        """Merges only the newest file of level 0 into level 1."""

        def choose(self, files):
            """The wrong choice."""
            chosen = super().choose(files)
            if chosen is None or chosen.inputs[0].level:
                return chosen
            return type(chosen)((max(files, key=lambda file: (not file.level, file.run)),), 1)

    with pytest.raises(AssertionError, match=r"passes .* which has the same keys"):
        check_compaction_policy(Careless())


@pytest.mark.parametrize(("runs", "levels"), [(2, 8), (4, 4), (8, 3)])
def test_tiered_writes_each_byte_once_in_each_level(runs, levels):
    """The write amplification of runs^n memtables is n + 1, exactly."""
    partition = ModelPartition(TieredCompaction(runs=runs), file_bytes=1000)
    for _ in range(runs**levels):
        partition.flush(1000)
    assert partition.amplification == levels + 1
    assert partition.sum_level_bytes()[:-1] == [0] * levels


@pytest.mark.slow
def test_levelled_writes_as_much_as_its_levels_and_factor_say():
    """The example of RocksDB's tuning guide, with one level less: level 0 as large as level 1, factor 10. At worst a
    byte is written 1 + 2 + 10 + 10 times; of the 33 of the guide, 12 are the least that is plausible."""
    partition = ModelPartition(LevelledCompaction(level0_files=4, level1="800B", factor=10), file_bytes=100)
    for _ in range(444):
        partition.flush(200)
    assert 12 / 33 * 23 < partition.amplification < 23
    _, level1, level2, level3 = partition.sum_level_bytes()
    assert level1 <= 800
    assert level2 <= 8000
    assert level3 > 60_000


@pytest.mark.slow
@pytest.mark.parametrize(("memtables", "published"), [(555, 1.111), (155, 1.555)])
def test_levelled_takes_the_space_of_its_closed_form(memtables, published):
    """All levels full: 1 + 1/10 + 1/100 + ... of the last one. With a fifth of the last one, half as much again
    (RocksDB's blog, 2015-07-23, with one level more)."""
    partition = ModelPartition(LevelledCompaction(level0_files=1, level1="1kB", factor=10), file_bytes=200)
    for _ in range(memtables):
        partition.flush(200)
    levels = partition.sum_level_bytes()
    assert levels[:-1] == [0, 1000, 10_000]
    assert sum(levels) / levels[-1] == pytest.approx(published, abs=0.006)


def test_data_of_the_start_lies_in_the_first_level_that_has_room():
    """Where compactions would have brought it."""
    policy = LevelledCompaction(level0_files=1, level1="100B", factor=10)
    sizes = [100 * 10**level for level in range(4)]
    assert [policy.level_of(size) for size in sizes] == [1, 2, 3, 4]
    assert [policy.level_of(size + 1) for size in sizes] == [2, 3, 4, 5]
