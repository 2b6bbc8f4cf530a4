"""Loads of RDS: OLTP mixes, TPC-C, and bank transfers for the checker."""
