"""The committer of a query: its JobMaster reports the result files to the master before the job ends.

The files of the committed attempts are in the query's folder by then (:mod:`feitian_sim.fuxi.job.output_commit`).
Their footers are read for the number of rows, as with any columnar file.
"""

from collections.abc import Callable, Generator, Mapping, Sequence
from typing import Any
from urllib.parse import unquote

import pyarrow as pa

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.kernel import SECOND, record
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.services.odps.messages import CommitQuery, Committed, WrittenFile
from feitian_sim.services.odps.rows import Rows, summarize_columns

#: What is read of a file to know its rows and statistics. Source: the usual size of the footer of a Parquet file.
_FOOTER_BYTES = 4096
_RETRY_NS = SECOND
_CALL_NS = 10 * SECOND


@record
class QueryCommitter:
    """Commits the result files of one query. See :class:`~feitian_sim.fuxi.job.data_program.JobCommitter`.

    ``partition_values``: the number of partition values encoded in each file name. ``rows_estimate``: the estimated total
    number of rows, used when only statistics are known.
    """

    project: str
    query: str
    partition_values: int
    contents: Mapping[str, Any]
    directory: Callable[[Any], LeaderDirectory]
    rows_estimate: int = 0
    #: Values of the only partition, where the rows are not known.
    fixed: tuple[str, ...] = ()
    #: Whether the files go into a table, which needs statistics.
    is_for_table: bool = False

    def commit(self, host: ApplicationHost, files: Sequence[str]) -> Generator[Any, Any, str]:
        """See :class:`~feitian_sim.fuxi.job.data_program.JobCommitter`."""
        assert host.pangu is not None, "tables lie on Pangu"
        pangu = host.pangu(f"odps.commit.{self.query}.{host.start.attempt}")
        while True:
            try:
                written = yield from self._check(pangu, files)
            except PanguError:
                yield host.sim.timeout(_RETRY_NS)
            else:
                break
        tables = [self.contents[file.path].table for file in written if file.path in self.contents]
        figures = summarize_columns(pa.concat_tables(tables)) if tables and self.is_for_table else ()
        message = CommitQuery(self.project, self.query, tuple(written), figures)
        finder = LeaderFinder(host.endpoint, self.directory(host.machine))
        answered = CallEvent(host.sim)
        send_until_answered(
            host.owner, lambda done, failed: finder.call(message, _CALL_NS, done, failed), _RETRY_NS, answered.arrived
        )
        answer: Committed = yield answered
        return answer.reason

    def _check(self, pangu: Any, files: Sequence[str]) -> Generator[Any, Any, list[WrittenFile]]:
        """Return the result files written by the job's committed task attempts, with their sizes and row counts."""
        folder = files[0].rpartition("/")[0]
        names = yield from pangu.list(f"{folder}/")
        order = {path.rpartition("/")[2]: number for number, path in enumerate(files)}
        mine = sorted((order[name.partition(",")[0]], name) for name in names if name.partition(",")[0] in order)
        found: list[WrittenFile] = []
        for _, name in mine:
            path = f"{folder}/{name}"
            size_bytes = yield from pangu.stat(path)
            footer_bytes = min(_FOOTER_BYTES, size_bytes)
            yield from pangu.read_file(path, size_bytes - footer_bytes, footer_bytes)
            rows = self.contents.get(path)
            if isinstance(rows, Rows):
                values = tuple(unquote(value) for value in name.split(",")[1:])
                if len(values) == self.partition_values:
                    found.append(WrittenFile(path, rows.size_bytes, rows.table.num_rows, values))
            else:
                found.append(WrittenFile(path, size_bytes, self.rows_estimate // len(mine), self.fixed))
        return found
