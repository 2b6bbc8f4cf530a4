"""The declared dependencies exclude the versions that are known to fail."""

from tests.tools.lowest_versions import pin_lowest, read_dependencies


def test_each_dependency_has_a_lowest_version_and_the_compiler_a_highest():
    requirements = {requirement.name: requirement for requirement in read_dependencies()}
    assert "simpy==4.1" in [pin_lowest(requirement) for requirement in requirements.values()]
    assert not list(requirements["numba"].specifier.filter(["0.62", "0.65.1", "99"]))
    assert not list(requirements["llvmlite"].specifier.filter(["0.47", "99"]))
