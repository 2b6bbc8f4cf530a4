"""The excerpts of "Read the code" exist in the source. A slow test compares the whole page, with its diagrams."""

import pytest

from docs._generate.code_tour import TEMPLATE, render_excerpts

_PROMISE = "::: paxos/acceptor.py:Acceptor.promise"


def test_each_of_five_paths_has_at_most_eight_stops_with_an_excerpt() -> None:
    paths = [section for section in TEMPLATE.read_text(encoding="utf-8").split("\n## ") if "\n### " in section]
    assert len(paths) == 5
    for path in paths:
        assert len(render_excerpts(path)) == path.count("\n### ") <= 8


def test_a_part_of_a_function_has_its_signature_and_marks_the_omissions() -> None:
    (excerpt,) = render_excerpts(f"{_PROMISE}\n    from: self.promised = ballot\n    to: self._write(")
    signature, *body = excerpt.partition("```python\n")[2].splitlines()[:-1]
    assert signature.startswith("def promise(")
    assert body == ["    ...", "    self.promised = ballot", "    self._write(Promised(ballot))", "    ..."]


@pytest.mark.parametrize(
    ("directive", "problem"),
    [
        ("::: paxos/gone.py:Acceptor.promise", "no such function"),
        ("::: paxos/acceptor.py:Gone.promise", "no such function"),
        ("::: paxos/acceptor.py:Acceptor.gone", "no such function"),
        (f"{_PROMISE}\n    from: gone\n    to: return", "no line contains 'gone'"),
        (f"{_PROMISE}\n    from: return True\n    to: return False", "no line contains 'return False'"),
        ("::: paxos/acceptor.py:Acceptor.replay", "choose at most"),
    ],
)
def test_an_excerpt_that_is_gone_or_too_long_is_an_error(directive: str, problem: str) -> None:
    with pytest.raises(ValueError, match=problem):
        render_excerpts(directive)
