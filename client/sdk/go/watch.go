// SPDX-License-Identifier: Apache-2.0

package souk

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"
)

// watch resumes on any node. A snapshot cannot be resumed, so its messages are held back until one
// has a token.
func watch[Response proto.Message](ctx context.Context, c *Client, m *method, first proto.Message) iter.Seq2[Response, error] {
	return func(yield func(Response, error) bool) {
		request, retry := copyOf(first), c.outage()
		// follow returns no error if the caller has left the loop.
		follow := func() (err *Error, resumable bool) {
			stream := openStream[proto.Message, Response](ctx, c, m, c.options.StallTimeout).sendLast(request)
			defer stream.Close()
			var held []Response
			for heldBytes := 0; ; {
				response, err := stream.expect()
				if err != nil {
					return err, heldBytes <= policySnapshotMaxBytes
				}
				held = append(held, response)
				if token := text(response, "resume_token"); token != "" {
					setText(request, "resume_token", token)
					heldBytes = 0
					retry.reset()
				} else if heldBytes += proto.Size(response); heldBytes <= policySnapshotMaxBytes {
					continue
				}
				for _, response := range held {
					if !yield(response, nil) {
						return nil, false
					}
				}
				held = nil
			}
		}
		err, resumable := follow()
		for resumable && retry.pause(ctx, err) {
			err, resumable = follow()
		}
		if err != nil {
			var none Response
			yield(none, err)
		}
	}
}
