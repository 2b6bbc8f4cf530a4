"""Presents a results folder from its files, without using the models.

Each kind of study has one function (:mod:`.commands`) that builds a report (:mod:`.model`). :mod:`.build` attaches its
diagnostics and evidence, and :mod:`.formats` lay it out for a terminal, a page or a notebook.

For figures, facts are converted to series (:mod:`.data.series`). Series are drawn in the panels of a figure, which
records every number that it draws (:mod:`.figures.drawing.builder`). Each file of :mod:`.figures.run` is one figure of a
run, and those of studies are listed in :mod:`.figures.study.catalogue`. :mod:`.render` writes the files. Only drawing
imports matplotlib.
"""
