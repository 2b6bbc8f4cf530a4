"""Bugs in what the services of tenants reject, and in how their processes are vacated."""

from feitian_sim.nuwa.state import NuwaState
from feitian_sim.pangu.master.file_requests import FileRequests
from feitian_sim.services.ecs.master.controller import Controller
from feitian_sim.services.ecs.master.requests import InstanceRequests
from feitian_sim.services.odps.queries import Queries
from feitian_sim.services.oss.buckets import Buckets
from feitian_sim.services.oss.index import Index
from feitian_sim.services.ots.row_requests import _Writing
from feitian_sim.services.rds.member import Member
from feitian_sim.services.rds.primary import Primary
from tests.tools.mutants.edits import Plant, edit
from tests.tools.mutants.mutant import Mutant

_WAS_HERE = "this simulator had it"


def _m(number: int, what: str, provenance: str, expected: tuple[str, ...], check: str, plant: Plant) -> Mutant:
    return Mutant(f"OWN-{number}", what, provenance, expected, plant, f"scenarios/check/{check}.yaml")


MUTANTS: tuple[Mutant, ...] = (
    _m(
        400,
        "a resize is not held to the quota",
        _WAS_HERE,
        ("TN1",),
        "instances",
        edit(InstanceRequests._resize, "self._check_quota(requested.user, 0, flavour.cores - instance.cores)", "pass"),
    ),
    _m(
        401,
        "a new master of ECS does not count what users have",
        "generic",
        ("TN1",),
        "instances",
        edit(InstanceRequests.__init__, 'instance.goal != "deleted"', "False"),
    ),
    _m(
        402,
        "a user can change the instances of others",
        "generic",
        ("TN1",),
        "instances",
        edit(InstanceRequests._get_instance, " or instance.user != user", ""),
    ),
    _m(
        403,
        "a database serves who has the right to another one",
        _WAS_HERE,
        ("TN1",),
        "databases",
        edit(Member._serve, "call.message.database == self.database.name", "True"),
    ),
    _m(
        404,
        "a commit that is refused keeps its locks",
        _WAS_HERE,
        ("TN3",),
        "databases",
        edit(Primary._commit, "self._transactions.roll_back(transaction)", "pass"),
    ),
    _m(
        405,
        "versioning is switched off before the request is refused",
        "generic",
        ("TN2",),
        "objects",
        edit(
            Buckets.set_versioning,
            "if not requested.versioning:",
            "yield from self._index.change_bucket((yield from self._index.resolve_bucket(requested.bucket)), {'versioning': "
            "requested.versioning})\n    if not requested.versioning:",
        ),
    ),
    _m(
        406,
        "a bucket with objects is taken for empty",
        "generic",
        ("TN1",),
        "objects",
        edit(Index.is_empty, "(OBJECTS, UPLOADS)", "()"),
    ),
    _m(
        407,
        "a query is not held to the project's quota of bytes",
        "generic",
        ("TN1", "OD3"),
        "queries",
        edit(Queries._check_quota, "size_bytes > maximum", "False"),
    ),
    _m(
        408,
        "rows of a batch that a split has moved count as written",
        "generic",
        ("OT1",),
        "tables",
        edit(_Writing._take, "elsewhere.append(position)", "self._results[position] = ''"),
    ),
    _m(
        409,
        "the vacating of a host stops after its first migration",
        "generic",
        ("TN4",),
        "instances",
        edit(Controller._move_next, "self._process.owner.call_later(_RETRY_NS if error else 0, advance)", "None"),
    ),
    _m(
        410,
        "members of a database that were paused do not begin again",
        "generic",
        ("RD5", "RG2", "RG4", "TN3"),
        "databases",
        edit(Member.resume, "self.run(self._restart())", "pass"),
    ),
    _m(
        420,
        "Nuwa makes the changes of a multi one by one, until one fails",
        "generic",
        ("TN2", "NW8", "NW13"),
        "locks",
        edit(
            NuwaState._change,
            "trial._apply_change(part, trial.sessions[session.number],",
            "self._apply_change(part, session,",
        ),
    ),
    _m(
        421,
        "a sealed log can be cut",
        "generic",
        ("TN1", "PG8T"),
        "files",
        edit(FileRequests.truncate, "self.check_writer(request.path, request.client, now_ns)", "pass"),
    ),
    _m(
        430,
        "a query that has ended keeps its place in its project's quota",
        "generic",
        ("OD4", "TN3"),
        "queries",
        edit(Queries._on_query_ended, "if query.id in self._running[project]:", "if False:"),
    ),
)
