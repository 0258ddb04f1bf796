// SPDX-License-Identifier: Apache-2.0

package souk

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	soukv1 "souk/v1"
)

var errSenderClosed = errors.New("the sender is closed")

// SendResult says how many updates of one Send had which result.
type SendResult struct {
	Applied, Duplicates, Superseded, Skipped int
	// Unverified updates were processed once, but the acknowledgement was lost, so a rejection
	// would not be reported.
	Unverified int
}

// Sender sends the updates of one source exactly once, across lost connections. It ends with the
// context that opened it. Goroutines may share it: their sends run one after another.
type Sender[Update proto.Message] struct {
	ctx      context.Context
	cancel   context.CancelCauseFunc
	client   *Client
	method   *method
	position atomic.Uint64

	sending sync.Mutex // guards the rest
	opening *soukv1.StockStreamOpen
	stream  *Stream[proto.Message, senderResponse]
	credit  int
	ended   *Error
}

type senderResponse interface {
	proto.Message
	GetOpened() *soukv1.StockStreamOpened
	GetAck() *soukv1.StockStreamAck
	GetCredit() *soukv1.StockStreamCredit
	GetBarrier() *soukv1.StockStreamBarrierReached
}

type batch struct {
	request proto.Message
	end     uint64 // the sequence of its last update
}

// delivery is one Send in progress.
type delivery struct {
	first, last uint64
	batches     []batch // not acknowledged yet
	result      SendResult
	failures    []ItemFailure
	retry       *retry
}

func openSender[Update proto.Message](ctx context.Context, c *Client, m *method, open *soukv1.StockStreamOpen) (*Sender[Update], error) {
	s := &Sender[Update]{client: c, method: m, opening: copyOf(open).(*soukv1.StockStreamOpen)}
	s.ctx, s.cancel = context.WithCancelCause(ctx)
	s.position.Store(open.GetAckedSequence())
	for retry := c.outage(); ; {
		stored, err := s.connect()
		if err == nil {
			s.position.Store(stored)
			return s, nil
		}
		if !retry.pause(ctx, err) {
			s.Close()
			return nil, err
		}
	}
}

// Position returns how many updates of this source Souk has. The next one sent is number Position + 1.
func (s *Sender[Update]) Position() uint64 { return s.position.Load() }

// Send returns once the updates and the position are durable. After ErrItemsFailed the sender is
// still usable. After any other error, open a new one and continue from its position.
func (s *Sender[Update]) Send(updates ...Update) (SendResult, error) {
	s.sending.Lock()
	defer s.sending.Unlock()
	if s.ended != nil {
		return SendResult{}, s.ended
	}
	if context.Cause(s.ctx) == errSenderClosed {
		return SendResult{}, newError(codes.Canceled, errSenderClosed.Error())
	}
	for index, update := range updates {
		if _, cause := proto.Marshal(update); cause != nil {
			return SendResult{}, unencodable(fmt.Sprint("item ", index), cause)
		}
	}
	d := &delivery{first: s.Position() + 1, last: s.Position() + uint64(len(updates)),
		batches: s.split(updates), retry: s.client.outage()}
	for err := s.deliver(d); err != nil; err = s.deliver(d) {
		s.disconnect()
		if !d.retry.pause(s.ctx, err) {
			err.Failures, err.OutcomeUnknown = d.failures, true
			s.ended = err
			s.Close()
			return d.result, err
		}
	}
	if d.failures != nil {
		return d.result, itemsFailed(d.failures, nil)
	}
	return d.result, nil
}

// newRequest returns a request and the message in its field `kind`.
func (s *Sender[Update]) newRequest(kind protoreflect.Name) (proto.Message, protoreflect.Message) {
	request := empty(s.method.request).ProtoReflect()
	return request.Interface(), request.Mutable(field(request, kind)).Message()
}

func (s *Sender[Update]) split(updates []Update) []batch {
	var batches []batch
	for end := s.Position(); len(updates) > 0; {
		request, inner := s.newRequest("batch")
		inner.Set(field(inner, "first_sequence"), protoreflect.ValueOfUint64(end+1))
		list := inner.Mutable(field(inner, "updates")).List()
		for size := 0; len(updates) > 0 && list.Len() < policyBatchMaxUpdates && size < policyBatchMaxBytes; end++ {
			list.Append(protoreflect.ValueOfMessage(updates[0].ProtoReflect()))
			size += proto.Size(updates[0])
			updates = updates[1:]
		}
		batches = append(batches, batch{request, end})
	}
	return batches
}

// deliver runs until the delivery is complete or the stream fails.
func (s *Sender[Update]) deliver(d *delivery) *Error {
	if s.stream == nil {
		if err := s.reconnect(d); err != nil {
			return err
		}
	}
	for inFlight, barrierSent := 0, false; ; {
		for len(d.batches) > 0 && d.batches[0].end <= s.Position() {
			d.batches, inFlight = d.batches[1:], max(inFlight-1, 0)
		}
		for ; inFlight < min(len(d.batches), s.credit); inFlight++ {
			s.stream.Send(d.batches[inFlight].request)
		}
		// A checkpoint makes the server forget failures, so it waits for the last ack.
		if len(d.batches) == 0 && !barrierSent {
			barrier, _ := s.newRequest("barrier")
			s.stream.Send(barrier)
			barrierSent = true
		}
		response, err := s.stream.expect()
		switch {
		case err != nil:
			return err
		case response.GetBarrier() != nil:
			return nil
		case response.GetCredit() != nil:
			s.credit = max(int(response.GetCredit().Credit), 1)
		case response.GetAck() != nil:
			s.position.Store(max(s.Position(), response.GetAck().ThroughSequence))
			d.count(response.GetAck())
		}
	}
}

func (d *delivery) count(ack *soukv1.StockStreamAck) {
	d.retry.reset()
	d.result.Applied += int(ack.Applied)
	d.result.Duplicates += int(ack.Duplicates)
	d.result.Superseded += int(ack.Superseded)
	d.result.Skipped += int(ack.Skipped)
	for _, failure := range ack.Failures {
		d.failures = append(d.failures, itemFailure(int(failure.Sequence-d.first), failure.Status))
	}
}

// connect opens a stream, and returns the server's position.
func (s *Sender[Update]) connect() (uint64, *Error) {
	// Manual checkpoints keep the server from forgetting failures, but need feature level 3.
	stored, err := s.open(true)
	if err != nil && err.Reason == ErrUpgradePending {
		return s.open(false)
	}
	return stored, err
}

func (s *Sender[Update]) open(manualCheckpoints bool) (uint64, *Error) {
	s.opening.ManualCheckpoints, s.opening.AckedSequence = manualCheckpoints, s.Position()
	s.stream = openStream[proto.Message, senderResponse](s.ctx, s.client, s.method, s.client.options.StallTimeout)
	request, open := s.newRequest("open")
	proto.Merge(open.Interface(), s.opening)
	s.stream.Send(request)
	response, err := s.stream.expect()
	if err != nil {
		return 0, err
	}
	opened := response.GetOpened()
	s.opening.ClusterId, s.credit = opened.GetClusterId(), max(int(opened.GetCredit()), 1)
	return opened.GetLastSequence(), nil
}

func (s *Sender[Update]) reconnect(d *delivery) *Error {
	stored, err := s.connect()
	if stored > d.last {
		return &Error{Code: codes.Aborted, Reason: ErrSourceSuperseded, Message: "another sender has continued this source"}
	}
	if stored > s.Position() {
		d.result.Unverified += int(stored - s.Position())
		s.position.Store(stored)
	}
	return err
}

func (s *Sender[Update]) disconnect() {
	if s.stream != nil {
		s.stream.Close()
		s.stream = nil
	}
}

// Close ends the stream. A Send in another goroutine fails with ErrCancelled.
func (s *Sender[Update]) Close() { s.cancel(errSenderClosed) }
