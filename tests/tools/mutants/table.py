"""All planted bugs, the known bugs that have no mechanism here, and those that no check could detect."""

from collections.abc import Iterator
from importlib import import_module
from operator import attrgetter
from pkgutil import walk_packages

from tests.tools.mutants import catalogue
from tests.tools.mutants.mutant import Mutant


def _collect() -> Iterator[Mutant]:
    for module in walk_packages(catalogue.__path__, f"{catalogue.__name__}."):
        if not module.ispkg:
            yield from import_module(module.name).MUTANTS


_ALL = tuple(_collect())
#: The bugs that ``make mutants`` hunts: those for which an invariant is expected.
MUTANTS = tuple(mutant for mutant in _ALL if not mutant.is_blind)
PUBLISHED = tuple(sorted((mutant for mutant in _ALL if mutant.origin == "published"), key=attrgetter("id")))
BLIND = tuple(sorted((mutant for mutant in _ALL if mutant.is_blind), key=attrgetter("id")))

#: Rows of the catalogue that are not planted here, and why.
NOT_HERE: dict[str, str] = {
    "NW-14": "what a member learns while it catches up counts for no quorum, so there is no early word to give",
    "PG-09": "who stays primary too long is asked by nobody, since clients watch the lease as well, and versions fence it; PG6 looks",
    "PG-04": "whom a primary blames costs tries alone: the master asks every replica itself before the chunk goes on",
    "PG-07": "a clone is whole or it is nothing: there is no mark that could pass over a missing piece",
    "PG-14": "room is reserved before a write; a checksum has no space of its own",
}  # fmt: skip

#: Bugs that no client and no disk could ever notice here, each with the argument.
EQUIVALENT: dict[str, str] = {
    "NW-26": "what waits at a deposed leader is asked again by whoever asked it: every call to it has a deadline, and a "
    "command that comes twice is done once; so nobody waits longer than a deadline. Played in tests/paxos.",
    "OWN-06": "members apply and answer in the order of slots, so nothing above a slot that a quorum lacks was ever told to "
    "anybody, or ever will be under an older ballot: each value may be proposed anew in whichever slot, and what is "
    "proposed twice is done once. A hole would show where slots are applied out of order.",
    "PB-13": "bytes are modelled by extents, and a server answers a read of a piece with all extents of its chunk: the offset "
    "decides only how many bytes move. So no result can depend on it. This is a limit of the model, not of the checker; "
    "the bug counts as missed at the first try.",
}

#: Invariants that are the first to find no bug from every beginning, and why they are there nevertheless.
JUSTIFIED: dict[str, str] = {
    "FX14": "who takes less than the machines allow either holds more than they have, which FX1 sees as it begins, or computes "
    "less than it should, which FX13 sees of each instance; this one rests on neither's reasoning, only on their facts",
    "G1": "the kernel rejects an event of the past; this one looks at the facts, should anybody ever emit them otherwise",
    "PG4": "racks of check/chunks have fewer machines than a chunk has replicas, and of two replicas on one machine PG12 tells first "
    "(PG-11): the machine is busy as source and as target; this one looks at what came of it, wherever racks are larger",
    "PG5": "of writes under a version that was left behind (PG-01) PG7 and PG2 mostly tell first: one of them is acknowledged or "
    "read before a replica is extended by another; this one looks at disks, also where nobody acknowledges or reads",
    "PG9": "of a chunk of which nobody holds what the master names, PG3 says before, in the same breath, that it has not come "
    "back; this one judges those as well that were closed too short a while ago for PG3",
    "PG2": "PG22 judges the same bytes at the server, before they reach the client; this one also sees damage on the way",
    "PG19": "PG21 sees a piece that was decoded wrongly when it is stored; this one alone judges the contents of parities",
    "ZG2": "ZG6 judges the same call at the server, before the attacker has its answer; this one needs no model of rights",
    "PG3c": "of a repair that stalls (OWN-312) PG3 tells first wherever the server has crashed; this one where it is only cut off",
    "OT2": "FX7L sees a partition that nobody serves (OWN-300) first; this one judges what clients get for the rows they ask",
    "OS2": "FX7L sees OWN-300 first; without it this one finds that bug in check/objects, by what clients get",
    "RD5": "RG2 sees a database without a primary (OWN-410) before a client gives up; this one judges what clients get",
    "EC8": "it finds EC-07 first from some beginnings; from the others the master fails (G5) when it vacates that host",
    "EC7": "it finds EC-12 first from most beginnings, and EC6 from the others",
    "NW6b": "it finds NW-25 and CL-01 first from most beginnings; from the others their later effects show first",
    "PG3": "it finds OWN-32 and OWN-33 first from most beginnings, and five more bugs from some",
    "PG17": "it finds OWN-280 first from most beginnings, and PG18 from the others",
    "RD4": "it finds RD-04 first from some beginnings, and RD5 from the others",
    "core": "finds nothing by itself: it says which machines are healthy, and what runs on them",
    "recoverable": "finds nothing by itself: it says of what the others find in the second phase whether it could be helped",
}  # fmt: skip
