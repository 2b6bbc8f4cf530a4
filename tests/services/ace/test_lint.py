"""Errors in the section ``ace`` and in loads of users, which are reported with their line before anything runs."""

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import load_text

TEXT = """\
name: applications
duration: 1m
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 8, memory: 64GiB}}
pangu: {}
fuxi: {}
ecs: {}
ots: {tables: [{name: products}, {name: numbers, key: {id: integer}}]}
rds: {databases: [{name: orders, dataset: {kind: records}}, {name: bank, dataset: {kind: bank}}]}
ace: {applications: [{name: shop, pages: {home: {steps: [STEP]}}, OPTION}]}
load: [{kind: web, application: shop, arrival: {kind: poisson, rate: 1/s}, pages: {home: 1}}]
"""
STEP = "{kind: compute, time: 1ms}"


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("OPTION", "flavour: c-larg", "9:98: there is no flavour 'c-larg'; did you mean 'c-large'?"),
        ("OPTION", "releases: [{at: 1s, version: '1.1'}]", "shop has no version 1.1: add it to versions (1.0)"),
        ("STEP", "{kind: read-row, table: product}", "9:82: there is no table 'product'; did you mean 'products'?"),
        ("STEP", "{kind: write-row, table: numbers}", "the key of numbers must be one column of type string"),
        ("STEP", "{kind: get-object, bucket: pictures}", "objects are in OSS: add the sections ots: {} and oss: {}"),
        ("STEP", "{kind: transaction, database: order}", "there is no database 'order'; did you mean 'orders'?"),
        (
            "STEP",
            "{kind: transaction, database: bank}",
            "bank needs the dataset {kind: records}, whose records pages use",
        ),
        ("application: shop", "application: shp", "10:33: there is no application 'shp'; did you mean 'shop'?"),
        ("{home: 1}", "{hom: 1}", "shop has no page 'hom'; did you mean 'home'?"),
    ],
)
def test_what_is_wrong(old: str, new: str, message: str):
    text = TEXT.replace(old, new).replace("STEP", STEP).replace("OPTION", "instances: 2")
    with pytest.raises(ScenarioProblems) as found:
        load_text(text)
    assert message in str(found.value)
    assert len(found.value.problems) == 1


def test_a_release_that_never_starts():
    text = TEXT.replace("STEP", STEP).replace("OPTION", "releases: [{at: 1h, version: '1.0'}]")
    (warning,) = load_text(text).warnings
    assert "the simulation is over by then: it lasts 1m" in str(warning)


@pytest.mark.parametrize(
    ("scale", "message"),
    [
        ("{cpu: 60%, requests: 5/s}", "exactly one of cpu, requests and in_flight is needed"),
        ("{cpu: 60%, min: 0}", "min: 0 needs in_flight"),
        ("{cpu: 60%, min: 3}", "instances must lie between scale.min and scale.max"),
    ],
)
def test_a_scale_that_cannot_be(scale: str, message: str):
    with pytest.raises(ScenarioProblems, match=message):
        load_text(TEXT.replace("STEP", STEP).replace("OPTION", f"scale: {scale}"))
