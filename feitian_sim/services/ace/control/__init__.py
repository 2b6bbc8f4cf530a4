"""ACE's control server, which decides each application's VM instances and their versions."""
