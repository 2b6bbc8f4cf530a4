"""Bugs in OSS: uploads, listings, and the release of data."""

from typing import Any

from feitian_sim.services.oss.collector import Collector
from feitian_sim.services.oss.data_files import DataFiles
from feitian_sim.services.oss.listing import Page
from feitian_sim.services.oss.objects import Objects
from feitian_sim.services.oss.uploads import Uploads
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_OBJECTS = "scenarios/check/objects.yaml"


def _list_ends_with_its_first_page(patch: Patch, hit: Hit) -> None:
    listed = Page.build_reply

    def last(self: Page) -> Any:
        if self._is_cut:
            hit()
            self._is_cut = False
        return listed(self)

    patch.setattr(Page, "build_reply", last)


def _abort_overtakes_completion(patch: Patch, hit: Hit) -> None:
    drop = Uploads._drop

    def regardless(self: Uploads, key: Any, upload_id: str) -> Any:
        upload = yield from self._find(key, upload_id)
        if upload is not None and upload.state.startswith("completing"):
            hit()
            yield from self._remove(upload, upload.pieces)
        else:
            yield from drop(self, key, upload_id)

    patch.setattr(Uploads, "_drop", regardless)


MUTANTS = (
    Mutant(
        "PB-24",
        "a full page of a list says that it is the last",
        "SeaweedFS #10652",
        ("OS1",),
        _list_ends_with_its_first_page,
        _OBJECTS,
        origin="published",
        first_result=FirstResult("never ran", 9, "objects"),
    ),
    Mutant(
        "PB-25",
        "an abort deletes the parts of an upload that is being completed",
        "Ceph #60771",
        ("OS1", "OS4"),
        _abort_overtakes_completion,
        _OBJECTS,
        origin="published",
        first_result=FirstResult("never ran", 8, "objects"),
    ),
    Mutant(
        id="BL-13",
        what="a part is replaced although the completion of its upload has begun",
        provenance="ceph/ceph pull request 58082: the upload of a part races with the completion of the multipart upload",
        expected=(),
        plant=edit(
            Uploads._add,
            '(_STATE, ""), (_format_part_column(number), None if old is None else encode_version(old)))',
            "(_format_part_column(number), None if old is None else encode_version(old)),)",
        ),
        scenario="scenarios/check/objects.yaml",
        origin="blind-1",
        first_result=FirstResult("missed", 32, "objects"),
    ),
    Mutant(
        id="BL-14",
        what="a compacted shared file is deleted although some of its objects could not be moved",
        provenance="seaweedfs/seaweedfs issue 1440: a compaction that cannot write its copy loses live data",
        expected=(),
        plant=edit(Collector._rewrite, "if (yield from self._list_live_records(path, records)):", "if False:"),
        scenario="scenarios/check/objects.yaml",
        origin="blind-1",
        first_result=FirstResult("missed", 34, "objects"),
    ),
    Mutant(
        "BL-33",
        "the data of an object is released when the write of its index row times out, although that may have succeeded",
        "Ceph pull requests 47667 and 60916: RGW removes the tail objects when the write of the head returns ETIMEDOUT",
        (),
        edit(DataFiles.commit, "self._settle(written, is_named=None)", "self._settle(written, is_named=False)"),
        scenario="scenarios/check/objects.yaml",
        origin="blind-2",
        first_result=FirstResult("missed", 54, "objects"),
    ),
    Mutant(
        "BL-34",
        "a deletion does not carry its request's id to the index, so its retry deletes a newer object",
        "HDFS-4942 (retry cache): a delete that is retried removes what was created meanwhile; from memory",
        (),
        edit(Objects.delete, "self._space.change(key, decide, requested.request)", "self._space.change(key, decide)"),
        scenario="scenarios/check/objects.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 3, "objects", "OS1"),
    ),
)
