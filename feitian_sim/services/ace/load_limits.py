"""Where the requests for pages spend their time, for the limit of a load."""

from __future__ import annotations

from feitian_sim.runtime.load_limits import ServiceCost, lowering

LOAD_LIMITS = (
    ServiceCost(
        "ace.compute", "the pages' computation", lowering("ace.applications.pages.steps.compute.time"), "ace_vcpu"
    ),
    ServiceCost("ace.sleep", "the pages' sleep", lowering("ace.applications.pages.steps.sleep.time")),
)
