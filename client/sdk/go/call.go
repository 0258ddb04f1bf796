// SPDX-License-Identifier: Apache-2.0

package souk

import (
	"context"
	"errors"
	"iter"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

func (c *Client) attempt(ctx context.Context, m *method, request proto.Message, limit time.Duration) (proto.Message, *Error) {
	limited, cancel := context.WithTimeout(c.authorized(ctx), limit)
	defer cancel()
	var trailers metadata.MD
	node, response := c.pick(), empty(m.response)
	if failed := node.connection.Invoke(limited, m.path, request, response, grpc.Trailer(&trailers)); failed != nil {
		err := fromGRPC(failed, trailers)
		if err.Reason == ErrInternal {
			if _, cause := proto.Marshal(request); cause != nil {
				return nil, unencodable("the request", cause)
			}
		}
		if !errors.Is(ctx.Err(), context.Canceled) {
			c.report(node, err)
		}
		return nil, err
	}
	c.report(node, nil)
	return response, m.checkItems(response)
}

// admit waits until fewer than MaxCalls calls are in progress.
func (c *Client) admit(ctx context.Context, limit time.Duration) *Error {
	select {
	case c.calls <- struct{}{}:
		return nil
	default:
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	select {
	case c.calls <- struct{}{}:
		return nil
	case <-ctx.Done():
	}
	err := newError(codes.DeadlineExceeded, "not sent, because MaxCalls calls were in progress")
	if errors.Is(ctx.Err(), context.Canceled) {
		err = newError(codes.Canceled, err.Message)
	}
	err.cause = ctx.Err()
	return err
}

// call makes a unary call with retries and failover.
func call[Response proto.Message](ctx context.Context, c *Client, m *method, request proto.Message) (Response, error) {
	request = copyOf(request)
	m.addKeys(request)
	retry := retry{client: c, limit: c.options.Timeout}
	if deadline, ok := ctx.Deadline(); ok {
		retry.limit = time.Until(deadline)
	}
	if err := c.admit(ctx, retry.left()); err != nil {
		var none Response
		err.Request = request
		return none, err
	}
	defer func() { <-c.calls }()
	var last *Error
	for uncertain := false; ; {
		limit := retry.left()
		if len(c.nodes) > 1 { // a frozen node takes all the time that it is given
			limit = min(limit, max(limit/2, retry.limit/4))
		}
		response, err := c.attempt(ctx, m, request, limit)
		if err == nil {
			return response.(Response), nil
		}
		uncertain = uncertain || err.transient() || err.Reason == ErrInternal
		// A last attempt that runs out of time must not hide a cause that a node named.
		if err.Reason != ErrTimedOut || last == nil || last.Reason == ErrUnreachable {
			last = err
		}
		if !retry.pause(ctx, err) {
			last.Request, last.cause = request, err.cause
			last.OutcomeUnknown = m.key != "" && uncertain && (last.Retryable() || last.Reason == ErrInternal)
			partial, _ := last.response.(Response)
			return partial, last
		}
	}
}

func pages[Page proto.Message, Item any](ctx context.Context, c *Client, m *method, first proto.Message, items func(Page) []Item) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		for request := copyOf(first); ; {
			page, err := call[Page](ctx, c, m, request)
			if err != nil {
				var none Item
				yield(none, err)
				return
			}
			for _, item := range items(page) {
				if !yield(item, nil) {
					return
				}
			}
			token := text(page, "next_page_token")
			if token == "" {
				return
			}
			setText(request, "page_token", token)
		}
	}
}
