"""Connects pages to their backend services, and preloads the OSS objects that pages read."""

from collections.abc import Callable, Iterator
from functools import partial

from feitian_sim.kernel import SECOND, ScenarioError, Simulation, Steps
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.services.ace.config import AceConfig
from feitian_sim.services.ace.page_steps import format_object_name
from feitian_sim.services.ace.pages import GetObjectStep, ReadRowStep, TransactionStep, WriteRowStep
from feitian_sim.services.oss.client import ObjectClient
from feitian_sim.services.oss.errors import BUCKET_ALREADY_EXISTS, OssError
from feitian_sim.services.oss.wiring import OssCell
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.wiring import OtsCell
from feitian_sim.services.rds.client import DatabaseClient
from feitian_sim.services.rds.config import RecordsDataset, resolve_origin
from feitian_sim.services.rds.wiring import RdsCell

_RETRY_NS = SECOND
#: Number of objects that are written concurrently.
_WRITERS = 8


class CellBackends:
    """Gives web pages access to the platform's OTS, OSS and RDS; see :class:`~.page_steps.Backends`."""

    def __init__(self, context: CellContext) -> None:
        self._context = context
        self._sim = context.sim
        self._records: dict[str, int] = {}
        tables, databases = context.find(OtsCell), context.find(RdsCell)
        if tables is not None:
            self._records |= {table.name: table.records for table in tables.config.tables}
        if databases is not None:
            there = databases.config.databases
            for database in there:
                dataset = resolve_origin(database, there).dataset
                if isinstance(dataset, RecordsDataset):
                    self._records[database.name] = dataset.count

    def create_table_client(self, endpoint: Endpoint) -> TableClient:
        """See :class:`~.page_steps.Backends`."""
        return self._context.cell(OtsCell).client(endpoint)

    def create_object_client(self, endpoint: Endpoint, name: str) -> ObjectClient:
        """See :class:`~.page_steps.Backends`."""
        resolver = self._context.cell(NuwaCell).agent(endpoint.machine).resolver
        return ObjectClient(endpoint, resolver, self._context.cell(OssCell).config.client, name=f"ace.{name}")

    def create_database_client(self, endpoint: Endpoint, database: str, name: str) -> DatabaseClient:
        """See :class:`~.page_steps.Backends`."""
        return self._context.cell(RdsCell).create_client_for(endpoint, database, name)

    def count_records(self, table: str) -> int:
        """See :class:`~.page_steps.Backends`."""
        return self._records.get(table, 0)


class Content:
    """The objects, tables and databases that pages use, which must be ready before the first page request."""

    def __init__(self, context: CellContext, config: AceConfig) -> None:
        self._context = context
        self._sim: Simulation = context.sim
        pages = [
            page
            for application in config.applications
            for version in application.versions
            for page in application.merge_pages(version.version).values()
        ]
        self._steps = [step for page in pages for step in page.steps]
        steps = [step for step in self._steps if isinstance(step, GetObjectStep)]
        #: By bucket: how many objects, and the size of each.
        self._buckets: dict[str, tuple[int, int]] = {}
        for step in steps:
            objects, size_bytes = self._buckets.get(step.bucket, (0, 0))
            self._buckets[step.bucket] = max(objects, step.objects), max(size_bytes, step.size)

    def prepare(self, then: Callable[[], object]) -> None:
        """Write the objects, wait for the tables and the databases that exist from the start, then call ``then()``."""
        if any(isinstance(step, ReadRowStep | WriteRowStep) for step in self._steps):
            then = partial(self._context.cell(OtsCell).when_ready, then)
        if used := [step.database for step in self._steps if isinstance(step, TransactionStep)]:
            rds = self._context.cell(RdsCell)
            for database in rds.config.databases:
                if database.name in used and database.restore is None:
                    then = partial(rds.call_when_ready, database.name, then)
        self.write(then)

    def write(self, then: Callable[[], object]) -> None:
        """Write the objects as soon as OSS is ready, then call ``then()``."""
        if not self._buckets:
            then()
            return
        cell = self._context.cell(OssCell)
        client = cell.client(self._context.datacenter.setup_machine, "ace.content")
        cell.when_ready(lambda: self._sim.process(self._write(client, then)))

    def _write(self, client: ObjectClient, then: Callable[[], object]) -> Steps:
        for bucket, (objects, size_bytes) in self._buckets.items():
            yield from self._retry(partial(client.create_bucket, bucket))
            left = iter(range(objects))
            writers = [self._sim.process(self._fill(client, bucket, size_bytes, left)) for _ in range(_WRITERS)]
            yield self._sim.all_of(writers)
        then()

    def _fill(self, client: ObjectClient, bucket: str, size_bytes: int, left: Iterator[int]) -> Steps:
        for number in left:
            content = client.create_content(size_bytes)
            yield from self._retry(partial(client.put, bucket, format_object_name(number), content))

    def _retry(self, operation: Callable[[], Steps]) -> Steps:
        """Retry an operation until it succeeds."""
        while True:
            try:
                yield from operation()
            except OssError as error:
                if error.code == BUCKET_ALREADY_EXISTS:
                    return
                if error.code.startswith("Invalid"):
                    raise ScenarioError(f"ace: the objects of its pages cannot be written: {error}") from error
                yield self._sim.timeout(_RETRY_NS)
            else:
                return
