"""The Python API. Use its names from the top level, :mod:`feitian_sim`, which describes their parameters."""
