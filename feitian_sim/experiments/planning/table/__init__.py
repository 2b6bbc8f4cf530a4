"""The table of designs: the assessment of each, its cells, and the choice among them."""
