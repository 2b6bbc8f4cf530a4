"""Deferred validation: as pydantic's own unions in all that can be seen, but nothing is built before it is used."""

from typing import Annotated, Any, Literal

import pytest
from pydantic import Field, TypeAdapter, ValidationError

from feitian_sim.kernel import Duration, StrictModel
from feitian_sim.kernel.settings.deferred import Deferred


def kinds() -> tuple[Any, Any]:
    class Pause(StrictModel):
        kind: Literal["pause", "halt"]
        lasts: Duration = Field(alias="for")

    class Kill(StrictModel):
        kind: Literal["kill"]

    return Pause, Kill


def outcome(annotation: Any, value: Any) -> Any:
    adapter = TypeAdapter(annotation)
    try:
        return adapter.dump_python(adapter.validate_python(value), mode="json", by_alias=True)
    except ValidationError as error:
        return [(detail["type"], detail["loc"], detail["msg"], detail["input"]) for detail in error.errors()]


@pytest.mark.parametrize(
    "value", [{"kind": "halt", "for": "90s"}, {"kind": "pause", "for": 3, "x": 1}, {"kind": "nap"}, {}, "kill", None]
)
def test_values_errors_and_schemas_are_those_of_the_union(value: Any) -> None:
    pause, kill = kinds()
    for plain, union in ((Annotated[pause | kill, Field(discriminator="kind")], pause | kill), (pause | None,) * 2):
        deferred: Any = Annotated[union, Deferred()]
        assert outcome(deferred, value) == outcome(plain, value)
        assert TypeAdapter(deferred).json_schema() == TypeAdapter(plain).json_schema()


def test_only_the_kind_that_is_used_is_built() -> None:
    pause, kill = kinds()
    outcome(Annotated[pause | kill, Deferred()], {"kind": "kill"})
    assert (pause.__pydantic_complete__, kill.__pydantic_complete__) == (False, True)


def test_a_model_that_was_never_validated_is_dumped() -> None:
    pause, _ = kinds()
    adapter: TypeAdapter[Any] = TypeAdapter(Annotated[pause | None, Deferred()])
    assert adapter.dump_python(pause.model_construct(kind="halt", lasts=10**9)) == {"kind": "halt", "lasts": "1s"}
