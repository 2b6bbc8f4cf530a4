"""Server of OSS on its machine, across all its restarts.

It is stateless: all state is in the tables of OTS and in files of Pangu. So any server can serve any request, and there
may be any number of them.
"""

from collections.abc import Callable
from typing import Any, Protocol

from feitian_sim.hardware import Machine, TrafficClass
from feitian_sim.kernel import SECOND, SimulatedError, Simulation, Steps
from feitian_sim.kuafu import Endpoint, Identities, IncomingCall, Kuafu
from feitian_sim.pangu.client import PanguClient
from feitian_sim.runtime.admission import make_admission
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.services.oss import messages as m
from feitian_sim.services.oss.buckets import Buckets
from feitian_sim.services.oss.collector import Collector
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.content import sum_content_bytes
from feitian_sim.services.oss.data_files import DataFiles
from feitian_sim.services.oss.errors import INTERNAL_ERROR, REQUEST_TOO_OLD, SERVICE_UNAVAILABLE, OssError
from feitian_sim.services.oss.index import Index
from feitian_sim.services.oss.intent_log import IntentLog
from feitian_sim.services.oss.objects import Objects
from feitian_sim.services.oss.permissions import NEEDS
from feitian_sim.services.oss.space import Space
from feitian_sim.services.oss.space_use import SpaceUse
from feitian_sim.services.oss.uploads import Uploads
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.errors import TOO_OLD, OtsError

ROLE = "oss.server"
PORT = 7500


class Stores(Protocol):
    """Factory for the OTS and Pangu clients that an OSS server uses."""

    @property
    def table_timeout_ns(self) -> int:
        """Timeout of an operation on a table."""
        ...

    def create_table_client(self, endpoint: Endpoint) -> TableClient:
        """Create an OTS client for the process that owns ``endpoint``."""
        ...

    def create_pangu_client(self, endpoint: Endpoint, name: str, traffic_class: TrafficClass) -> PanguClient:
        """Create a Pangu client for the process that owns ``endpoint``."""
        ...


class OssServer:
    """An OSS server process. ``number``: its index among the servers."""

    def __init__(
        self,
        sim: Simulation,
        kuafu: Kuafu,
        identities: Identities,
        machine: Machine,
        number: int,
        stores: Stores,
        config: OssConfig,
        use: SpaceUse,
    ) -> None:
        self._sim = sim
        self._machine = machine
        self._number = number
        self._stores = stores
        self._config = config
        self._use = use
        self._incarnation = 0
        self.process = ServerProcess(kuafu, identities, machine, ROLE, PORT)
        self.process.on_start.append(self._start)
        self.daemon = self.process.daemon
        for message_class, need in NEEDS.items():
            self.process.serve(message_class, lambda call: self._admit(call), need, once=True)

    def _start(self) -> None:
        self._incarnation += 1
        sim, owner, config = self._sim, self.process.owner, self._config
        name = f"{self._number}.{self._incarnation}"
        endpoint = self.process.endpoint
        self._admit = make_admission(endpoint, config.admission, _reject, "oss_server")(self._serve)
        pangu = self._stores.create_pangu_client(endpoint, f"oss-{name}", "online")
        background = self._stores.create_pangu_client(endpoint, f"oss-{name}-background", "background")
        index = Index(sim, owner, self._stores.create_table_client(endpoint), name, config.bucket_cache_ttl)
        intents = IntentLog(sim, owner, index, config.space)
        space = Space(sim, index, intents, pangu, config.space, self._use)
        files = DataFiles(sim, pangu, intents, space, config, name, self._stores.table_timeout_ns)
        buckets, objects = Buckets(sim, index), Objects(sim, index, intents, files, space)
        uploads = Uploads(sim, index, intents, files, space, objects, config)
        collector = Collector(
            sim=sim,
            index=index,
            intents=intents,
            files=files,
            space=space,
            uploads=uploads,
            pangu=background,
            config=config.space,
        )
        self._handlers: dict[type, Callable[[Any], Steps]] = {
            m.CreateBucket: buckets.create,
            m.DeleteBucket: buckets.delete,
            m.SetVersioning: buckets.set_versioning,
            m.ListBuckets: buckets.list,
            m.DeleteObject: objects.delete,
            m.DeleteObjects: objects.delete_many,
            m.InitiateUpload: uploads.initiate,
            m.CompleteUpload: uploads.complete,
            m.AbortUpload: uploads.abort,
            m.ListParts: uploads.list_parts,
            m.ListUploads: uploads.list,
        }
        # These also get the call's deadline, for their calls to OTS and Pangu.
        self._timed: dict[type, Callable[[Any, int], Steps]] = {
            m.PutObject: objects.put,
            m.GetObject: objects.get,
            m.HeadObject: objects.head_object,
            m.CopyObject: objects.copy,
            m.ListObjects: objects.list,
            m.ListVersions: objects.list_versions,
            m.UploadPart: uploads.put_part,
        }
        # Stagger the servers' garbage collection.
        every_ns = config.space.collect_every
        owner.process(collector.collect_periodically(every_ns * (self._number + 1) // config.servers))

    def _serve(self, call: IncomingCall) -> None:
        content = getattr(call.message, "content", ())
        digest_ns = sum_content_bytes(content) * 8 * SECOND // self._config.digest_rate
        self._machine.cpu.submit(self._config.request_cpu + digest_ns, self.process.owner, self._start_request, call)

    def _start_request(self, call: IncomingCall) -> None:
        self.process.owner.process(self._answer(call))

    def _answer(self, call: IncomingCall) -> Steps:
        message, timed = call.message, self._timed.get(type(call.message))
        try:
            reply = yield from timed(message, call.deadline_ns) if timed else self._handlers[type(message)](message)
        except OssError as error:
            reply = m.Rejected(error.code, error.text)
        except SimulatedError as error:
            # OTS or Pangu could not do their part.
            if isinstance(error, OtsError) and error.code == TOO_OLD:
                reply = m.Rejected(REQUEST_TOO_OLD, "the request is older than ots.storage.dedup_window")
            else:
                reply = m.Rejected(INTERNAL_ERROR, str(error))
        call.reply(reply)


def _reject(call: IncomingCall) -> None:
    call.reply(m.Rejected(SERVICE_UNAVAILABLE, "the server is overloaded"))
