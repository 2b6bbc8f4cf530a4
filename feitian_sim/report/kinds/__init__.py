"""One module for each kind of study, whose ``build_report`` turns a results folder into a report."""
