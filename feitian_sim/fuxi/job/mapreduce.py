"""Builds the task graphs of MapReduce and Map-Reduce-Merge jobs (F7), so users need not write the edges.

MapReduce (Dean and Ghemawat, OSDI 2004): maps read splits and write partitions to local disks; reduces pull their
partition from every map. Map-Reduce-Merge (Yang et al., SIGMOD 2007) adds a task that joins the outputs of two
MapReduces.
"""

from typing import Annotated, Any, Literal

from pydantic import AfterValidator, Field

from feitian_sim.fuxi.job.description import JobDescription, TaskConfig
from feitian_sim.kernel import StrictModel


def _reject_edges(task: TaskConfig) -> TaskConfig:
    if task.after:
        raise ValueError("the shape says what it comes after: take 'after' out, or write the whole graph")
    return task


_Task = Annotated[TaskConfig, AfterValidator(_reject_edges)]


class MapReduceConfig(StrictModel):
    """A map task and a reduce task."""

    kind: Literal["mapreduce"] = Field(default="mapreduce", description="MapReduce.")
    name: str = Field(description="The job's name.")
    user: str = Field(default="user", description="The user that submits it; default user. Source: none.")
    group: str = Field(
        default="",
        description="Quota group; default: the user's. Source: the platform's design.",
    )
    priority: int = Field(default=0, description="Larger is more urgent; default 0. Source: none.")
    map: _Task = Field(description="The map task.")
    reduce: _Task = Field(description="The reduce task; it comes after the map task.")
    streaming: bool = Field(
        default=False,
        description="Whether reduces start before all maps are done and pull available output; default false. Source: "
        "MapReduce, OSDI 2004, fig. 3, shuffles while maps run.",
    )

    def build_job(self) -> JobDescription:
        """The job as a graph of tasks."""
        edges = {"map": {"mode": "stream" if self.streaming else "barrier"}}
        tasks = {"map": self.map, "reduce": self.reduce.model_copy(update={"after": _parse_edges(edges)})}
        return _build_job(self, tasks)


class MapReduceMergeConfig(StrictModel):
    """Two MapReduces whose outputs are merged."""

    kind: Literal["map-reduce-merge"] = Field(default="map-reduce-merge", description="Map-Reduce-Merge.")
    name: str = Field(description="The job's name.")
    user: str = Field(default="user", description="The user that submits it; default user. Source: none.")
    group: str = Field(
        default="",
        description="Quota group; default: the user's. Source: the platform's design.",
    )
    priority: int = Field(default=0, description="Larger is more urgent; default 0. Source: none.")
    left_map: _Task = Field(description="Map task of the first lineage.")
    left_reduce: _Task = Field(description="Reduce task of the first lineage.")
    right_map: _Task = Field(description="Map task of the second lineage.")
    right_reduce: _Task = Field(description="Reduce task of the second lineage.")
    merge: _Task = Field(description="Joins the outputs of both reduce tasks.")

    def build_job(self) -> JobDescription:
        """The job as a graph of tasks."""
        tasks: dict[str, TaskConfig] = {}
        for side, maps, reduces in (
            ("left", self.left_map, self.left_reduce),
            ("right", self.right_map, self.right_reduce),
        ):
            tasks[f"{side}-map"] = maps
            tasks[f"{side}-reduce"] = reduces.model_copy(update={"after": _parse_edges({f"{side}-map": {}})})
        tasks["merge"] = self.merge.model_copy(update={"after": _parse_edges({"left-reduce": {}, "right-reduce": {}})})
        return _build_job(self, tasks)


def _parse_edges(edges: dict[str, Any]) -> Any:
    return TaskConfig(instances=1, after=edges).after


def _build_job(config: MapReduceConfig | MapReduceMergeConfig, tasks: dict[str, TaskConfig]) -> JobDescription:
    return JobDescription(name=config.name, user=config.user, group=config.group, priority=config.priority, tasks=tasks)
