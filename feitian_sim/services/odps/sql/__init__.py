"""SQL of MaxCompute as stages of a job.

```
text --parse--> statements --plan--> stages --run_stage--> rows
```

`parse` reads a script in MaxCompute's dialect and checks it against a catalogue, whose names are in lower case. `plan`
cuts a query into stages: SQL texts that DuckDB runs, each over one instance's part of the data. Between stages rows
move by key (`split`), to every instance, or to a single one. The answer does not depend on the number of instances, nor
on how tables are dealt out to them; `run_whole` gives the same answer by one engine. Everything here is pure: no clock,
no chance, no simulation.

Only the syntax that `syntax` lists and the functions that `dialect` lists are compiled; anything else is an error of
the statement. COMMENT and the length of CHAR and VARCHAR are accepted, but not stored or enforced.

What differs from MaxCompute: the quotient and the mean of DECIMALs are DOUBLEs; GROUP BY 1 is the first column; of two
columns with one name the second is called `name_2`. Rows that are equal in an ORDER BY with LIMIT, or in that of a window
function, are ordered by their other columns, so that there is one right answer. It is open only where several window
functions with different orders meet rows that are equal in all columns.
"""

from feitian_sim.services.odps.sql.catalogue import (
    Catalogue,
    Column,
    ColumnStatistics,
    PartitionSpec,
    Tables,
    TableSchema,
    TableStatistics,
)
from feitian_sim.services.odps.sql.engine import run_stage, tables_as_catalogue
from feitian_sim.services.odps.sql.errors import SqlError
from feitian_sim.services.odps.sql.partition import split
from feitian_sim.services.odps.sql.plan import compile_statement, plan, run_whole
from feitian_sim.services.odps.sql.stages import Exchange, QueryPlan, Stage, StageInput, TableInput
from feitian_sim.services.odps.sql.statements import Query, Statement, parse

__all__ = [
    "Catalogue",
    "Column",
    "ColumnStatistics",
    "Exchange",
    "PartitionSpec",
    "Query",
    "QueryPlan",
    "SqlError",
    "Stage",
    "StageInput",
    "Statement",
    "TableInput",
    "TableSchema",
    "TableStatistics",
    "Tables",
    "compile_statement",
    "parse",
    "plan",
    "run_stage",
    "run_whole",
    "split",
    "tables_as_catalogue",
]
