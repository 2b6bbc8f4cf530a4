"""The rule for names, and names within texts."""

import unicodedata

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.kernel.names import explain_invalid_name, find_names, fold_name, join_names, split_names


@pytest.mark.parametrize(
    "name", ["r0", "007", "Rack 1", "机架\u3000一", "Zürich", "node-08.hz", "Rack #1 (O'Hare)", "रैक"]
)
def test_names_of_any_language_are_allowed(name):
    assert explain_invalid_name(name) == ""


@pytest.mark.parametrize("name", ["", "..", "-a", " a", "a ", "a/b", "a*", "a[1]", "a,b", "a@b", "a\n", "a\u202eb"])
def test_a_refusal_shows_the_name(name):
    assert explain_invalid_name(name).endswith(f"; found {name!r}")


def test_case_spacing_and_normalisation_are_folded_and_accents_are_not():
    spellings = ["Zürich 1", "ZÜRICH  1", "zürich1", unicodedata.normalize("NFD", "Zürich 1")]
    assert len({*map(fold_name, spellings)}) == 1
    assert fold_name("Zurich 1") != fold_name("Zürich 1")


@settings(derandomize=True, max_examples=50)
@given(st.lists(st.text('a机/ "\u3000', min_size=1)))
def test_a_list_of_names_is_read_back(names):
    assert split_names(join_names(names)) == names


def test_only_names_with_spaces_are_quoted():
    assert join_names(["r0/m1", "Rack 1/m0", "机架/一"]) == 'r0/m1 "Rack 1/m0" 机架/一'


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("tcp://rack-4/node-08.hz:80", ["rack-4/node-08.hz"]),
        ("pangu.master@Row A/m 1#1", ["Row A/m 1"]),
        ("Row A/m 1/d0", ["Row A/m 1"]),
        ("Row A/m 10,A/switch | 1", ["Row A", "A", "1"]),
        ('A/m "Row A/m 1"', ["A/m", "Row A/m 1"]),
        ("it left A/m.", ["A/m"]),
        ("BA/m A.b", []),
    ],
)
def test_a_text_mentions_whole_names_only(text, found):
    assert find_names(text, frozenset({"rack-4/node-08.hz", "Row A", "Row A/m 1", "A", "A/m", "1"})) == found


def test_a_long_text_costs_one_lookup_for_each_word_and_length_of_names():
    lookups = []

    class Known(frozenset):
        def __contains__(self, name):
            lookups.append(name)
            return super().__contains__(name)

    assert find_names("12345 " * 200 + "r0/m1", Known({"r0/m1"})) == ["r0/m1"]
    assert len(lookups) == 201
