// SPDX-License-Identifier: Apache-2.0

package souk

import (
	"context"
	"math/rand/v2"
	"time"
)

// retry allows attempts for `limit`, counted from the first use after a reset.
type retry struct {
	client   *Client
	limit    time.Duration
	deadline time.Time
	ceiling  time.Duration
	refusals int
}

func (c *Client) outage() *retry { return &retry{client: c, limit: c.options.OutageTimeout} }

func (r *retry) reset() { *r = retry{client: r.client, limit: r.limit} }

func (r *retry) left() time.Duration {
	if r.deadline.IsZero() {
		r.deadline = time.Now().Add(r.limit)
	}
	return time.Until(r.deadline)
}

// pause waits until the next attempt is due. It returns false if there is to be none.
func (r *retry) pause(ctx context.Context, err *Error) bool {
	if !err.transient() && err.RetryAfter == 0 {
		r.refusals++
	}
	r.ceiling = min(max(2*r.ceiling, policyPauseFirst), policyPauseMax)
	pause := err.RetryAfter + policyPauseMin + rand.N(r.ceiling-policyPauseMin)
	if err.Retryable() && r.refusals < policyRefusalsMax && pause < r.left() {
		select {
		case <-time.After(pause):
			return true
		case <-ctx.Done():
		case <-r.client.closed.Done():
		}
	}
	err.cause = ctx.Err()
	return false
}
