// SPDX-License-Identifier: Apache-2.0

package souk

import (
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

var errStalled = errors.New("the node stopped responding")

// Stream is a streaming call to one node, which is not retried.
// One goroutine may send while another receives.
type Stream[Request, Response proto.Message] struct {
	client *Client
	method *method
	node   *node
	stall  time.Duration // 0 waits for ever
	ctx    context.Context
	cancel context.CancelCauseFunc
	call   grpc.ClientStream // nil if it could not begin
	failed error             // why not
}

func openStream[Request, Response proto.Message](ctx context.Context, c *Client, m *method, stall time.Duration) *Stream[Request, Response] {
	s := &Stream[Request, Response]{client: c, method: m, node: c.pick(), stall: stall}
	s.ctx, s.cancel = context.WithCancelCause(c.authorized(ctx))
	defer s.guard()()
	s.call, s.failed = s.node.connection.NewStream(s.ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, m.path)
	return s
}

// guard cancels the stream unless its result is called within the stall timeout.
func (s *Stream[Request, Response]) guard() func() bool {
	if s.stall == 0 {
		return func() bool { return false }
	}
	return time.AfterFunc(s.stall, func() { s.cancel(errStalled) }).Stop
}

// Send sends a message, subject to flow control. An error shows in Receive.
func (s *Stream[Request, Response]) Send(request Request) {
	if s.call != nil {
		defer s.guard()()
		if err := s.call.SendMsg(request); err != nil && err != io.EOF {
			s.cancel(sendError{err})
		}
	}
}

// sendError is a message that cannot be encoded.
type sendError struct{ error }

// CloseSend tells the server that no more messages follow.
func (s *Stream[Request, Response]) CloseSend() {
	if s.call != nil {
		s.call.CloseSend()
	}
}

func (s *Stream[Request, Response]) sendLast(request Request) *Stream[Request, Response] {
	s.Send(request)
	s.CloseSend()
	return s
}

// Receive returns the next response, or io.EOF at the end of the stream.
func (s *Stream[Request, Response]) Receive() (Response, error) {
	var none Response
	response, failed := empty(s.method.response), s.failed
	var trailers metadata.MD
	if s.call != nil {
		stop := s.guard()
		failed = s.call.RecvMsg(response)
		stop()
		if failed == nil {
			s.client.report(s.node, nil)
			return response.(Response), nil
		}
		trailers = s.call.Trailer()
	}
	defer s.Close()
	if failed == io.EOF {
		return none, io.EOF
	}
	err, cause := fromGRPC(failed, trailers), context.Cause(s.ctx)
	if unsent, ok := cause.(sendError); ok {
		err = fromGRPC(unsent.error, nil)
	} else if cause == errStalled {
		err = newError(codes.DeadlineExceeded, cause.Error())
	} else if cause != nil { // the caller's doing, not the node's
		return none, err
	}
	s.client.report(s.node, err)
	return none, err
}

// expect returns the next response of a stream that should not end.
func (s *Stream[Request, Response]) expect() (Response, *Error) {
	response, err := s.Receive()
	if err == io.EOF {
		return response, newError(codes.Unavailable, "the node ended the stream")
	}
	failed, _ := err.(*Error)
	return response, failed
}

// Close cancels the stream, unless it has ended.
func (s *Stream[Request, Response]) Close() { s.cancel(nil) }
