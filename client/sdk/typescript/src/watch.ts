// SPDX-License-Identifier: Apache-2.0
// A watch that resumes on any node.
import { type DescMessage, type MessageInitShape, type MessageShape, toBinary } from "@bufbuild/protobuf";

import type { Core } from "./core.js";
import { SNAPSHOT_MAX_BYTES } from "./gen/policy.js";
import { build, type Method } from "./method.js";
import type { Stream } from "./stream.js";

/** A snapshot cannot be resumed, so its messages are held back until one has a token. */
export async function* watch<I extends DescMessage, O extends DescMessage>(
  core: Core, method: Method<I, O>, given: MessageInitShape<I>, signal?: AbortSignal,
): AsyncGenerator<MessageShape<O>, void> {
  const request = build(method.request, given, core.strict);
  const retry = core.outage(signal);
  for (;;) {
    const held: MessageShape<O>[] = [];
    let heldBytes = 0;
    let stream: Stream<I, O> | undefined;
    try {
      stream = core.guardedStream(method, signal);
      stream.sendLast(request as MessageInitShape<I>);
      for (;;) {
        const response = await stream.expect();
        const { resumeToken } = response as { resumeToken?: string };
        held.push(response);
        if (resumeToken) {
          Object.assign(request, { resumeToken });
          heldBytes = 0;
          retry.reset();
        } else {
          heldBytes += toBinary(method.response, response).length;
          if (heldBytes <= SNAPSHOT_MAX_BYTES) continue;
        }
        yield* held.splice(0);
      }
    } catch (error) {
      if (heldBytes > SNAPSHOT_MAX_BYTES || !(await retry.pause(error))) throw error;
    } finally {
      stream?.close();
    }
  }
}
