# SPDX-License-Identifier: Apache-2.0
"""A watch that resumes on any node."""
from collections.abc import Generator
from typing import Any

from . import _policy as policy
from ._core import Core
from ._error import SoukError
from ._method import Method


def watch(core: Core, method: Method, request: Any) -> Generator[Any, None, None]:
    """A snapshot cannot be resumed, so its messages are held back until one has a token."""
    retry = core._outage()
    while True:
        held, held_bytes = [], 0
        try:
            with core._stream(method, core._stall_timeout).send_last(request) as stream:
                while True:
                    response = stream._expect()
                    held.append(response)
                    if response.resume_token:
                        request.resume_token, held_bytes = response.resume_token, 0
                        retry.reset()
                    else:
                        held_bytes += response.ByteSize()
                        if held_bytes <= policy.SNAPSHOT_MAX_BYTES:
                            continue
                    yield from held
                    held = []
        except SoukError as error:
            if held_bytes > policy.SNAPSHOT_MAX_BYTES or not retry.pause(error):
                raise
