# SPDX-License-Identifier: Apache-2.0
"""Lets driver.py call souk.AsyncClient, whose event loop runs in another thread."""
import asyncio
import inspect
import threading

import grpc
import souk

LOOP = asyncio.new_event_loop()
threading.Thread(target=LOOP.run_forever, daemon=True).start()


def run(function, *arguments, **keywords):
    async def on_loop():
        result = function(*arguments, **keywords)
        return await result if inspect.isawaitable(result) else result

    result = asyncio.run_coroutine_threadsafe(on_loop(), LOOP).result()
    return Blocking(result) if hasattr(result, "__aenter__") or hasattr(result, "__aiter__") else result


class Blocking:
    def __init__(self, inner):
        self.inner = inner
        self.items = aiter(inner) if hasattr(inner, "__aiter__") else None

    def __getattr__(self, name):
        member = getattr(self.inner, name)
        return (lambda *arguments, **keywords: run(member, *arguments, **keywords)) if callable(member) else member

    def __iter__(self):
        return self

    def __next__(self):
        if (item := run(anext, self.items, None)) is None:
            raise StopIteration
        return item

    def __enter__(self):
        return run(self.inner.__aenter__)

    def __exit__(self, *_):
        run(self.inner.__aexit__)


class Mark(grpc.aio.UnaryUnaryClientInterceptor):
    async def intercept_unary_unary(self, proceed, details, request):
        return await proceed(details._replace(metadata=grpc.aio.Metadata(("marked", "yes"))), request)


def connect(addresses, interceptors, **options):
    return run(souk.AsyncClient, addresses, interceptors=[Mark() for _ in interceptors], **options)
