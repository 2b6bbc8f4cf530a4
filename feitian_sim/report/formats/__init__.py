"""The forms in which results are written: for a terminal, a page, a notebook, Perfetto and WfFormat."""
