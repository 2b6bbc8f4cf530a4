# yaml-language-server: $schema=../feitian.schema.json
extends: chunks.yaml
name: check-leftovers
question: Does what was deleted, or is there once too often, go from all servers, though orders to drop it get lost?
description: >-
  For `feitian check`: the cell of `check/chunks.yaml`, whose servers report all that they hold so seldom that only the master's
  own memory of what it had dropped is left to have it dropped.
pangu: {report_every: 60s}
check:
  profile: network
  # Nothing rots here.
  invariants: [PG1, PG2, PG2F, PG3, PG4, PG5, PG5D, PG6, PG7, PG8, PG8G, PG8L, PG8T, PG9, PG10, PG11, PG12, PG21, PG22, G4]
