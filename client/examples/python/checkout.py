# SPDX-License-Identifier: Apache-2.0
"""Reserves a cart, then commits it: checkout.py IP:PORT[,IP:PORT...] SKU QUANTITY"""
import pathlib
import sys
import uuid

import grpc
from souk.v1 import hold_pb2, hold_pb2_grpc

SERVICE_CONFIG = pathlib.Path(__file__).resolve().parents[1] / "service_config.json"
TIMEOUT_S = 10


def checkout(holds: hold_pb2_grpc.HoldServiceStub, sku_id: str, quantity: int) -> str:
    # gRPC retries with the same request, so its request_id makes each write apply once.
    create = hold_pb2.CreateHoldRequest(
        request_id=str(uuid.uuid4()), lines=[hold_pb2.HoldLine(sku_id=sku_id, quantity=quantity)])
    create.request_time.GetCurrentTime()
    hold_id = holds.CreateHold(create, timeout=TIMEOUT_S).hold.hold_id

    # Take the payment here. If it fails, call ReleaseHold or let the hold expire.

    commit = hold_pb2.CommitHoldRequest(request_id=str(uuid.uuid4()), hold_id=hold_id)
    commit.request_time.GetCurrentTime()
    holds.CommitHold(commit, timeout=TIMEOUT_S)
    return hold_id


def main() -> None:
    if len(sys.argv) != 4 or not sys.argv[3].isdecimal():
        sys.exit(__doc__)
    addresses, sku_id, quantity = sys.argv[1:]
    options = [("grpc.service_config", SERVICE_CONFIG.read_text())]
    with grpc.insecure_channel(f"ipv4:{addresses}", options) as channel:
        try:
            hold_id = checkout(hold_pb2_grpc.HoldServiceStub(channel), sku_id, int(quantity))
        except grpc.RpcError as error:
            reason = dict(error.trailing_metadata()).get("souk-reason", error.code().name)
            sys.exit(f"{reason}: {error.details()}")
    print(f"committed hold {hold_id}")


if __name__ == "__main__":
    main()
