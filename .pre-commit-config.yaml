# Local hooks only: the tools and their versions are the project's own (constraints.txt).
repos:
  - repo: local
    hooks:
      - {id: ruff, name: ruff check, entry: .venv/bin/ruff check, language: system, types_or: [python, jupyter]}
      - {id: format, name: ruff format, entry: .venv/bin/ruff format --check, language: system, types_or: [python, jupyter]}
      - {id: mypy, name: mypy, entry: .venv/bin/mypy, language: system, pass_filenames: false, files: ^feitian_sim/, types: [python]}
      - {id: layers, name: import-linter, entry: .venv/bin/lint-imports, language: system, pass_filenames: false, types: [python]}
