"""Where the requests for pages spend their time, for the limit of a load."""

from __future__ import annotations

from feitian_sim.runtime.load_limits import RelatedKeys, ServiceCost
from feitian_sim.runtime.measured_run import MeasuredRun


def _has_slow_versions(run: MeasuredRun) -> bool:
    return all(version.slowdown > 1 for application in run.scenario.ace.applications for version in application.versions)


LOAD_LIMITS = (
    ServiceCost("ace.compute", "the pages' computation", ("ace.applications.pages.steps.compute.time",), "ace_vcpu"),
    ServiceCost("ace.sleep", "the pages' sleep", ("ace.applications.pages.steps.sleep.time",)),
    RelatedKeys(("ace_vcpu",), ("ace.applications.versions.slowdown",), _has_slow_versions),
)
