"""Importers: turn the output of other systems' tools into a commented scenario. They read files only."""
