"""Loads of ECS: instance life cycles, VM traces, and bin packing."""
