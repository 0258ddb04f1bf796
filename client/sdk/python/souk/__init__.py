# SPDX-License-Identifier: Apache-2.0
"""Client for Souk. Messages are in `souk.v1`, and one exception per reason in `souk.errors`."""
from . import errors, v1
from ._async_core import AsyncStream
from ._async_resume import AsyncSender, AsyncWatch
from ._client import AsyncClient, Client
from ._error import ItemFailure, SoukError
from ._nodes import Tls
from ._sender import Sender, SendResult
from ._stream import Stream
from ._watch import Watch

__all__ = ["AsyncClient", "AsyncSender", "AsyncStream", "AsyncWatch", "Client", "ItemFailure", "SendResult", "Sender",
           "SoukError", "Stream", "Tls", "Watch", "errors", "v1"]
