"""From a scenario to a wired platform that can run."""
