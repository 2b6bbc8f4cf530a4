"""The answers of a JobMaster to the reports of workers."""

from types import SimpleNamespace
from typing import Any

from feitian_sim.fuxi.config.jobs import JobConfig
from feitian_sim.fuxi.job.task_master import Worker
from feitian_sim.fuxi.job.worker_calls import Report, WorkerCalls


def test_a_batch_has_a_timeout_also_when_another_worker_that_reports_gets_nothing() -> None:
    """Without a timeout it is no batch for the worker, which hands nothing back when it is recalled."""
    answers: list[Any] = []
    host: Any = SimpleNamespace(start=SimpleNamespace(app="job", attempt=1), endpoint=SimpleNamespace(address="master"))
    call: Any = SimpleNamespace(reply=answers.append)
    calls = WorkerCalls(host, JobConfig())
    idle, busy = Worker(1, 0, 0), Worker(2, 0, 0)
    calls.workers = {1: idle, 2: busy}
    busy.instance, busy.attempt = 7, 1
    busy.works = [SimpleNamespace(piece=(0, 7, 1))]  # type: ignore[list-item]
    calls.answer(Report(call, "m", (1, 2)))
    busy.ahead = {8: 1}
    busy.works.append(SimpleNamespace(piece=(0, 8, 1)))  # type: ignore[arg-type]
    calls.answer(Report(call, "m", (1, 2)))
    assert [len(answer.work) for answer in answers] == [1, 2]
    assert [answer.batch_ns > 0 for answer in answers] == [False, True]
