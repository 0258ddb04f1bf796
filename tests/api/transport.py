# SPDX-License-Identifier: Apache-2.0
"""Calls one node over gRPC or HTTP."""
import dataclasses
import http.client
import json
import time
import uuid

import grpc
from google.protobuf import json_format
from schema import METHODS

PATIENT_S = 20
RETRY_FOR_S = 90
RETRYABLE = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "ABORTED", "RESOURCE_EXHAUSTED"}
CHANNEL_OPTIONS = [("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", -1),
                   ("grpc.initial_reconnect_backoff_ms", 200), ("grpc.max_reconnect_backoff_ms", 500)]


@dataclasses.dataclass
class Result:
    responses: list
    code: str = "OK"
    message: str = ""
    reason: str = ""  # empty unless the node itself sent the error


def failure(error, responses):
    reason = dict(error.trailing_metadata() or ()).get("souk-reason", "")
    return Result(responses, error.code().name, error.details(), reason)


class Node:
    def __init__(self, address):
        """The node's HTTP port is the one after its gRPC port."""
        self.host, port = address.split(":")
        self.http_port = int(port) + 1
        self.channel = grpc.insecure_channel(address, CHANNEL_OPTIONS)

    def unary(self, method, request, timeout, headers=()):
        stub = self.channel.unary_unary(method.path, None, method.response.FromString)
        try:
            return Result([stub(request.SerializeToString(), timeout=timeout, metadata=headers)])
        except grpc.RpcError as error:
            return failure(error, [])

    def stream(self, method, requests, timeout, headers, cancel_after):
        stub = self.channel.stream_stream(method.path, method.request.SerializeToString,
                                          method.response.FromString)
        call, responses = stub(requests, timeout=timeout, metadata=headers), []
        try:
            for response in call:
                responses.append(response)
                if len(responses) >= cancel_after:
                    call.cancel()
                    break
        except grpc.RpcError as error:
            return failure(error, responses)
        return Result(responses)

    def post(self, method, request, timeout, headers):
        """Closes the connection at the timeout, as a browser that leaves the page does."""
        connection = http.client.HTTPConnection(self.host, self.http_port, timeout=timeout)
        try:
            connection.request("POST", method.path, json_format.MessageToJson(request),
                               {"Content-Type": "application/json", **dict(headers)})
            response = connection.getresponse()
            body = json.loads(response.read())
        except (OSError, http.client.HTTPException) as error:
            return Result([], "UNAVAILABLE", str(error))
        finally:
            connection.close()
        if response.status != 200:
            return Result([], body["code"].upper(), body["message"], response.getheader("Souk-Reason"))
        return Result([json_format.ParseDict(body, method.response())])

    def must(self, rpc, **fields):
        """Retries as a client library does, and fails the test on any other error."""
        method = METHODS[rpc]
        if "request_time" in method.request.DESCRIPTOR.fields_by_name:
            fields.update(request_id=uuid.uuid4().hex, request_time={"seconds": int(time.time())})
        end = time.monotonic() + RETRY_FOR_S
        while not (result := self.unary(method, method.request(**fields), PATIENT_S)).responses:
            assert result.code in RETRYABLE and time.monotonic() < end, f"{rpc} {fields}: {result}"
            time.sleep(0.2)
        return result.responses[0]

    def pages(self, rpc, field, **fields):
        page = self.must(rpc, **fields)
        found = list(getattr(page, field))
        while page.next_page_token:
            page = self.must(rpc, **fields, page_token=page.next_page_token)
            found += getattr(page, field)
        return found
