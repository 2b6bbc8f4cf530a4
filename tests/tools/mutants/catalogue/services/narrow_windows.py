"""Bugs of the services that show only in a narrow window of time, or under settings that no check states.

No fault, load or setting may be written for one of them: they measure the checker's general mechanisms.
"""

from contextlib import suppress
from typing import Any

from feitian_sim.services.odps import queries
from feitian_sim.services.odps.errors import OdpsError
from feitian_sim.services.odps.records import Query
from feitian_sim.services.odps.sql.statements import Insert
from feitian_sim.services.odps.stage_program import DataStage
from feitian_sim.services.odps.stored_table import StoredTable
from feitian_sim.services.oss.data_files import DataFiles
from feitian_sim.services.rds.follower import Follower
from feitian_sim.services.rds.primary import Primary
from tests.tools.mutants.edits import edit, together
from tests.tools.mutants.mutant import Hit, Mutant, Patch

_m = Mutant
_DATABASES = "scenarios/check/databases.yaml"

_alone_before_nuwa_knows = edit(
    Primary._check_standby,
    "    self._write_in_sync()\n",
    """\
    self._write_in_sync()
    if not self.gate.is_unreplicated:
        self.gate.is_unreplicated = True
        self._sim.emit(StandbyLeft(self._database.name, self._member.name, self.epoch, self.gate.standby_lsn))
        self._advance()
""",
)
_promoted_before_applying = edit(Follower.finish, "    yield from self.applier.drain()\n", "")
_copy_shares_files = edit(DataFiles.copy, "    for piece in pieces:\n", "    copied += pieces\n    for piece in ():\n")


def _repeated_commit_inserts_again(patch: Patch, hit: Hit) -> None:
    commit = queries.Queries.commit

    def again(self: queries.Queries, call: Any) -> None:
        query = self._log.get_all(Query).get(call.message.query)
        if query is not None and query.state == "finished":
            # A statement that has made its table, or whose tables are gone, changes nothing.
            with suppress(OdpsError):
                compiled = self._parts.compiler.compile(query.project, query.text, self._warehouse)
                if isinstance(compiled.statement, Insert):
                    table, partitions = self._apply_writes(query, compiled, call.message)
                    hit()
                    self._warehouse.change("insert", table, partitions, then=lambda: None)
        commit(self, call)

    patch.setattr(queries.Queries, "commit", again)


# A scan reads a path once, however often a partition lists it, which would hide the repeated commit.
_scans_each_listing = together(
    edit(StoredTable.select_files, "(scan.name,)", "(scan.name,) * [file[0] for file in partition.files].count(path)"),
    edit(
        DataStage._read_splits,
        "parts.append(pa.table(columns, schema=schema))",
        "parts += [pa.table(columns, schema=schema)] * file.inputs.count(scan.name)",
    ),
)

MUTANTS = (
    _m("OWN-570", "a primary commits alone before its standby is removed from the in-sync list in Nuwa", "generic",
       ("RD1", "RD3"), _alone_before_nuwa_knows, _DATABASES),
    _m("OWN-571", "a standby is promoted before it has applied its log", "generic",
       ("RD1", "RD2", "RD6", "RD7"), _promoted_before_applying, _DATABASES),
    _m("OWN-572", "a repeated commit of an insert adds its rows again", "generic",
       ("OD1",), together(_repeated_commit_inserts_again, _scans_each_listing), "scenarios/check/queries.yaml"),
    _m("OWN-573", "a copy of a large object shares its source's files, with no snapshot", "generic",
       ("OS1", "OS2", "OS4"), _copy_shares_files, "scenarios/check/objects.yaml"),
)  # fmt: skip
