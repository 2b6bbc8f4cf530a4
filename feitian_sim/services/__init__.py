"""Tenant services. They use the platform only through its clients.

ECS (virtual machines), OSS (object storage), OTS (tables), RDS (relational databases), ODPS (SQL analytics) and ACE (web
applications). ``common`` has the code that they share.
"""
