"""The requests of each workload of a stored run, as the table of workloads counts them."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import IntEnum
from pathlib import Path

import numpy as np
lazy import pandas as pd

from feitian_sim.experiments.answer.requests import create_request_finder
from feitian_sim.experiments.results.reader import StudyFolder
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.runs.run_folder import open_run
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.measures.metric import Column, Floats
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.workload_metrics import list_workloads
from feitian_sim.scenario.subsystems import SUBSYSTEMS


class RequestOutcome(IntEnum):
    """How a request ended. The DataFrame has the names in lower case."""

    SUCCEEDED = 0
    FAILED = 1
    #: The workload did not start it, because too many of its requests were in flight.
    DROPPED = 2
    #: It had not ended when the run did.
    OPEN = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class WorkloadRequests:
    """The requests of one workload in a whole run, including the warm-up, as parallel arrays in no particular order."""

    workload: str
    #: Whether the workload's statistics are withheld, because too few of its requests were simulated.
    is_withheld: bool
    #: Empty for a dropped arrival.
    operation: Column
    start_s: Floats
    #: NaN for an open request.
    end_s: Floats
    #: The time until the request ended, whatever its outcome; for an open request, until the run ended.
    latency_s: Floats
    #: Values of :class:`RequestOutcome`.
    outcome: Column
    #: The number of requests that a row stands for; above 1 only in the batched model.
    weight: Column


def read_workload_requests(run_folder: Path, cuts_s: Sequence[float] = ()) -> Iterator[WorkloadRequests]:
    """Yield the requests of each row of a run's table of workloads, one workload at a time.

    The histograms of the batched model are also divided at ``cuts_s``. Raises EnvironmentFailure if the folder does not
    hold a finished run with its facts.
    """
    for workload, requests, is_withheld in _find_requests(run_folder, cuts_s):
        yield describe_requests(workload, requests, is_withheld=is_withheld)


def find_workload_requests(run_folder: Path, cuts_s: Sequence[float] = ()) -> Iterator[tuple[str, LoadRequests]]:
    """Like :func:`read_workload_requests`, but yield each workload's name and the object that the table measures."""
    return ((workload, requests) for workload, requests, _ in _find_requests(run_folder, cuts_s))


def _find_requests(run_folder: Path, cuts_s: Sequence[float]) -> Iterator[tuple[str, LoadRequests, bool]]:
    """Yield the name and the requests of each workload, and whether its statistics are withheld."""
    if not (run_folder / "summary.json").is_file() or not (run_folder / "facts").is_dir():
        raise EnvironmentFailure(f"{run_folder} has no finished run with its facts: run the scenario again")
    summary = read_document(run_folder / "summary.json")
    find_requests = create_request_finder(run_folder, open_run(run_folder), SUBSYSTEMS, cuts_s)
    for workload in summary["workloads"]:
        name = workload["name"]
        if (requests := find_requests(name)) is not None:
            yield name, requests, workload["is_withheld"]
        elif name in list_workloads(summary["metrics"]):
            raise EnvironmentFailure(f"{run_folder} lacks the facts of the workload {name}: run the scenario again")


def classify_outcomes(requests: LoadRequests) -> Column:
    """Return the :class:`RequestOutcome` of each request."""
    failed = requests.count_rejections_as_failures().failed
    outcome = np.full(len(failed), RequestOutcome.SUCCEEDED, dtype=np.int8)
    if failed.any():
        outcome[failed] = np.where(requests.op[failed] == "", RequestOutcome.DROPPED, RequestOutcome.FAILED)
    outcome[requests.in_flight] = RequestOutcome.OPEN
    return outcome


def describe_requests(workload: str, requests: LoadRequests, *, is_withheld: bool) -> WorkloadRequests:
    """Return the requests of a workload as the columns of ``results.requests``."""
    outcome = classify_outcomes(requests)
    return WorkloadRequests(
        workload=workload,
        is_withheld=is_withheld,
        operation=requests.op,
        start_s=requests.start_s,
        end_s=np.where(requests.in_flight, np.nan, requests.end_s),
        latency_s=requests.end_s - requests.start_s,
        outcome=outcome,
        weight=requests.select_weights(np.ones(len(outcome), dtype=np.bool_)).astype(np.int64),
    )


def tabulate_requests(study: StudyFolder) -> pd.DataFrame:
    """Return the requests of all runs of a study. Raises EnvironmentFailure if their facts are missing or changed."""
    outcome_names = np.array([outcome.name.lower() for outcome in RequestOutcome], dtype=object)
    frames = []
    for folder, variant in study.list_intact_runs().items():
        for requests in read_workload_requests(folder):
            columns = {
                "variant": variant,
                "run": int(folder.name.removeprefix("run=")),
                "workload": requests.workload,
                "operation": requests.operation,
                "start_s": requests.start_s,
                "end_s": requests.end_s,
                "latency_s": requests.latency_s,
                "outcome": outcome_names[requests.outcome],
                "weight": requests.weight,
            }
            frames.append(pd.DataFrame(columns).sort_values("start_s", kind="stable"))
    names = ["variant", "run", "workload", "operation", "start_s", "end_s", "latency_s", "outcome", "weight"]
    table = pd.concat(frames, ignore_index=True) if frames else pd.DataFrame(columns=names)
    return table.drop(columns="variant") if study.is_single else table
