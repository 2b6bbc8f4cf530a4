"""What the chosen models cannot run. Lint and the platform reject it by the same rule, :func:`list_unsupported`."""

from collections.abc import Iterator

from feitian_sim.fuxi.ports import JOB_KINDS
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.problem import Problem
from feitian_sim.runtime.lint import KeyPath, format_key_path
from feitian_sim.scenario.lint.batched_limits import list_simulated, list_simulated_faults, simulates_role
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.roles import MASTER_ROLE
from feitian_sim.workloads.custom import is_controller
lazy from feitian_sim.fuxi.batched.lint import list_omitted_items
lazy from feitian_sim.shennong.metric_catalogue import list_unbatched


def list_batched(scenario: Scenario) -> list[str]:
    """Return the names of the subsystems that use their batched model."""
    return [name for name, config in scenario.collect_configs().items() if getattr(config, "model", "") == "batched"]


def list_unsupported(scenario: Scenario) -> dict[KeyPath, str]:
    """Return a message with the alternative for each load, fault and operation that the models cannot run."""
    batched = list_batched(scenario)
    reasons: dict[KeyPath, str] = {}
    if "fuxi" in batched:
        omitted = list_omitted_items(
            scenario.load, scenario.faults, scenario.operations, sections=scenario.collect_configs()
        )
        reasons |= {path: f"Fuxi's batched model {what}:" for path, what in omitted}
    if "pangu" in batched:
        reasons |= {path: f"Pangu's batched model {what}" for path, what in _list_omitted_by_pangu(scenario)}
    return {path: f"{reason} {_format_remedy(batched)}" for path, reason in reasons.items()}


def check_model_support(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that the chosen models can run each load, fault and operation."""
    if not partial_scenario.is_valid(("pangu", "model"), ("fuxi", "model"), ("shennong",)):
        return
    for path, message in list_unsupported(partial_scenario.scenario).items():
        section, item, *keys = path
        # Invalid items have been dropped, so the index in the file can be higher.
        item_path = partial_scenario.list_items(str(section))[item][0] if isinstance(item, int) else (section, item)
        yield partial_scenario.create_problem((*item_path, *keys), message)


def check_support(scenario: Scenario) -> None:
    """Raise ScenarioError for what the models cannot run, in a scenario that may not have been linted."""
    if unsupported := list_unsupported(scenario):
        raise ScenarioError("\n".join(f"{format_key_path(path)}: {message}" for path, message in unsupported.items()))


def list_controller_limits(scenario: Scenario) -> dict[str, str]:
    """Return an error message for each command, gauge and kind of fact that the models cannot give a controller."""
    batched = list_batched(scenario)
    if not batched or not any(map(is_controller, scenario.load)):
        return {}
    reasons = dict.fromkeys(list_unbatched(scenario.load_kinds), "the batched models do not measure it here:")
    reasons["start_server"] = "the batched models do not simulate single messages:"
    if "pangu" in batched:
        reasons["set_replicas"] = "Pangu's batched model has no further copies for readers:"
        reasons["pangu.operation"] = "Pangu's batched model records only histograms: follow pangu.operation_bin, or"
    else:
        reasons["take_out"] = "Fuxi's batched model uses no disks without Pangu: add pangu: {model: batched}, or"
    if "fuxi" in batched:
        reasons |= dict.fromkeys(("add", "drain", "decommission"), "Fuxi's batched model has no operations:")
    if scenario.shennong is None:
        reasons |= dict.fromkeys(("nuwa_servers", "resign_leader"), "the batched models do not use Nuwa:")
    return {
        name: f"{name} is not available, since {reason} {_format_remedy(batched)}" for name, reason in reasons.items()
    }


def _format_remedy(batched: list[str]) -> str:
    return "set " + " and ".join(f"{name}.model: explicit" for name in sorted(batched))


def _list_omitted_by_pangu(scenario: Scenario) -> Iterator[tuple[KeyPath, str]]:
    """Yield the key path and the reason of each item. The remedy completes the sentence."""
    simulated = list_simulated(scenario)
    for index, load in enumerate(scenario.load):
        kind = getattr(load, "kind", type(load).__name__)
        if kind in JOB_KINDS:
            if "fuxi" not in simulated:
                yield ("load", index), f"cannot run {kind} on explicit Fuxi: set fuxi.model: batched, or"
        elif kind not in ("read", "write") and not is_controller(load):
            alternative = "state its storage traffic, if any, as loads of the kinds read and write"
            yield ("load", index), f"cannot run {kind}: {alternative} (docs/how-to/full-disks.md), or"
    for name, config in scenario.collect_configs().items():
        if name not in simulated and getattr(config, "commands", None):
            yield (name, "commands"), f"cannot run the commands of {name}: change machines under operations, or"
    kinds = list_simulated_faults(simulated)
    for index, fault in enumerate(scenario.faults):
        target = getattr(fault, "target", None)
        if fault.kind not in kinds:
            # Batched Fuxi has fewer kinds, and names those itself.
            if "fuxi" not in simulated:
                yield ("faults", index), f"cannot run {fault.kind}: use one of {', '.join(kinds)}, or"
        elif fault.when is not None:
            yield ("faults", index, "when"), "has no messages and few facts to trigger a fault: use at, or"
        elif target is not None and (fault.unit == "role" or target.is_dynamic):
            role = target.named_role or target.application
            # The model follows which machine has the leading master, although that has no process.
            is_master_machine = role == MASTER_ROLE and fault.unit != "role"
            if role and not is_master_machine and not simulates_role(role, simulated):
                alternative = "aim machine-crash at a machine by its name"
                yield ("faults", index, "target"), f"has no processes of {role}: {alternative}, or"
