# SPDX-License-Identifier: Apache-2.0
"""Assembles the complete sources of a package outside the checkout."""
import pathlib
import shutil

from . import go, java, python, typescript
from .api import TOP, Api

GENERATORS = {"python": python.generate, "typescript": typescript.generate, "go": go.generate,
              "java": java.generate}
# The programs that a language needs besides protoc.
PROGRAMS = {"python": ["grpc_python_plugin"], "typescript": ["npm"], "go": ["go"], "java": ["mvn", "javac"]}
MANIFESTS = ("pyproject.toml", "pom.xml")


def missing_programs(language: str) -> list[str]:
    return [name for name in ("protoc", *PROGRAMS[language]) if shutil.which(name) is None]


def stage(api: Api, language: str, directory: pathlib.Path) -> None:
    shutil.copytree(TOP / "client/sdk" / language, directory, dirs_exist_ok=True,
                    ignore=shutil.ignore_patterns("__pycache__", "node_modules", "target", "backend.py"))
    shutil.copy(TOP / "LICENSE", directory)
    for manifest in (directory / name for name in MANIFESTS):
        if manifest.exists():
            manifest.write_text(manifest.read_text().replace("0.0.0", api.version, 1))
    GENERATORS[language](api, directory)
