"""Ports of Shennong's processes, and the role names that fault injection uses to target them."""

MASTER_PORT = 7600
MONITOR_PORT = 7601
ANALYSIS_PORT = 7602
AGENT_PORT = 7610

MASTER_ROLE = "shennong.master"
MONITOR_ROLE = "shennong.monitor"
ANALYSIS_ROLE = "shennong.analysis"
AGENT_ROLE = "shennong.agent"


def format_agent_address(machine: str) -> str:
    """The address of a machine's agent."""
    return f"tcp://{machine}:{AGENT_PORT}"
