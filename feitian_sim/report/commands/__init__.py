"""The report of each command: the sections that it shows, in their fixed order, and its figures."""
