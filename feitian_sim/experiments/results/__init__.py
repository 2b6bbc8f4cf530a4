"""The results folder: its layout, manifest, summary and statistics."""
