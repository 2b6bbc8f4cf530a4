"""The sections of a report, one in each file.

A section turns stored results into a table or text of :mod:`feitian_sim.report.model`. The commands put sections in
order.
"""
