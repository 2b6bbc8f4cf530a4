"""The graph of a job's tasks: cycles and order."""

from collections.abc import Mapping, Sequence

lazy import networkx as nx


def build_graph(after: Mapping[str, Sequence[str]]) -> nx.DiGraph[str]:
    """Build a directed graph with an edge from each task to each task that depends on it."""
    graph: nx.DiGraph[str] = nx.DiGraph()
    graph.add_nodes_from(after)
    graph.add_edges_from((other, name) for name, others in after.items() for other in others)
    return graph


def describe_cycle(after: Mapping[str, Sequence[str]]) -> str:
    """Return an error message that describes a dependency cycle, or "" if there is none."""
    graph = build_graph(after)
    if nx.is_directed_acyclic_graph(graph):
        return ""
    edges = nx.find_cycle(graph)
    way = " -> ".join([str(edge[0]) for edge in edges] + [str(edges[-1][1])])
    listed = ", ".join(f"{edge[1]} after {edge[0]}" for edge in edges)
    return f"the tasks wait for each other in a circle: {way} ({listed}); take one of these edges out"


def sort_tasks(after: Mapping[str, Sequence[str]]) -> list[str]:
    """Return the tasks in topological order, breaking ties by their order in the job description."""
    place = {name: number for number, name in enumerate(after)}
    return list(nx.lexicographical_topological_sort(build_graph(after), key=lambda name: place[name]))
