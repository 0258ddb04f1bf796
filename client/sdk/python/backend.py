# SPDX-License-Identifier: Apache-2.0
"""A PEP 517 backend that generates the package's stubs from the checkout, and leaves the rest to setuptools."""
import os
import pathlib
import re
import sys
import tempfile
from typing import Any

from setuptools import build_meta

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from generate import api, stage

BUILD_SYSTEM = '[build-system]\nrequires = ["setuptools>=77"]\nbuild-backend = "setuptools.build_meta"\n\n'
# Where newer stubs state the least version of a dependency.
LEAST_VERSIONS = {"protobuf": ("hold_pb2.py", r"Protobuf Python Version: (\S+)(?s:.*)ValidateProtobufRuntimeVersion"),
                  "grpcio": ("hold_pb2_grpc.py", r"GRPC_GENERATED_VERSION = '(\S+)'")}


def build(hook: Any, directory: str) -> str:
    out, before = os.path.abspath(directory), os.getcwd()
    with tempfile.TemporaryDirectory(prefix="souk-sdk-") as name:
        source = pathlib.Path(name)
        stage.stage(api.read(), "python", source)
        manifest = re.sub(r"(?s)\[build-system\].*?\n\n", BUILD_SYSTEM, (source / "pyproject.toml").read_text())
        for dependency, (stub, pattern) in LEAST_VERSIONS.items():
            if least := re.search(pattern, (source / "souk/v1" / stub).read_text()):
                manifest = re.sub(rf'"{dependency}>=[\d.]+"', f'"{dependency}>={least[1]}"', manifest)
        (source / "pyproject.toml").write_text(manifest)
        os.chdir(source)
        try:
            return hook(out)
        finally:
            os.chdir(before)


def build_wheel(wheel_directory: str, config_settings: Any = None, metadata_directory: str | None = None) -> str:
    return build(build_meta.build_wheel, wheel_directory)


def build_sdist(sdist_directory: str, config_settings: Any = None) -> str:
    return build(build_meta.build_sdist, sdist_directory)
