"""What limits the requests for pages, for the utilisation of a run."""

from feitian_sim.runtime.load_limits import RelatedKeys
from feitian_sim.runtime.measured_run import MeasuredRun


def _has_slow_versions(run: MeasuredRun) -> bool:
    return all(version.slowdown > 1 for application in run.scenario.ace.applications for version in application.versions)


LOAD_LIMITS = (RelatedKeys(("ace_vcpu",), ("ace.applications.versions.slowdown",), _has_slow_versions),)
