"""Loads of Kuafu: calls between processes."""
