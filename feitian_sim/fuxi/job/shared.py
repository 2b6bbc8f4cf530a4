"""The state that all jobs of a cell share: configuration, outputs on local disks, and shuffles."""

from feitian_sim.fuxi.config.jobs import JobConfig
from feitian_sim.fuxi.job.attempts import AttemptHistory
from feitian_sim.fuxi.job.checkpoints import CheckpointStore
from feitian_sim.fuxi.job.data_program import Content
from feitian_sim.fuxi.job.local_outputs import LocalOutputs
from feitian_sim.fuxi.job.shuffle import Shuffles
from feitian_sim.hardware import DataCenter


class JobCell:
    """The shared state of all jobs of a cell."""

    def __init__(self, datacenter: DataCenter, config: JobConfig) -> None:
        self.config = config
        #: Whether JobMasters report their remaining work to the scheduler.
        self.reports_progress = False
        self.outputs = LocalOutputs(datacenter, config.shuffle)
        self.shuffles = Shuffles(datacenter, self.outputs, config.shuffle)
        #: The content of files in Pangu, by path, for jobs that run on data. Access it only after reading the file.
        self.files: dict[str, Content] = {}
        #: The checkpoints of each job that has not ended.
        self.checkpoints: dict[str, CheckpointStore] = {}
        #: The attempts of each job that has not ended, for its facts.
        self.histories: dict[str, AttemptHistory] = {}
