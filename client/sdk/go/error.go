// SPDX-License-Identifier: Apache-2.0

package souk

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	soukv1 "souk/v1"
)

// Reason says why a call failed. Test for one with errors.Is(err, souk.ErrInsufficientStock).
type Reason string

func (r Reason) Error() string { return string(r) }

// ItemFailure is an item that was rejected.
type ItemFailure struct {
	Index   int // its position in the batch, from 0
	Code    codes.Code
	Reason  Reason
	Message string
	Field   string
}

// Error is a failed call.
type Error struct {
	Code    codes.Code
	Reason  Reason
	Message string
	// Metadata has details by name, such as "lines[0].available".
	Metadata map[string]string
	// Violations says what is wrong with each invalid field, by its path.
	Violations map[string]string
	// RetryAfter is how long the server asked to wait, or 0.
	RetryAfter time.Duration
	// OutcomeUnknown means that the write may have been applied. Send Request again to get its result.
	OutcomeUnknown bool
	// Request is the request as it was sent, with its idempotency keys.
	Request proto.Message
	// Failures are the rejected items. With ErrItemsFailed, the call also returns its response.
	Failures []ItemFailure

	response proto.Message
	cause    error // of the caller's context
}

func (e *Error) Error() string { return string(e.Reason) + ": " + e.Message }

// Unwrap returns the reason, and the context's error if that ended the call.
func (e *Error) Unwrap() []error {
	if e.cause != nil {
		return []error{e.Reason, e.cause}
	}
	return []error{e.Reason}
}

// Retryable reports whether the same request may succeed later.
func (e *Error) Retryable() bool {
	return e.transient() || e.RetryAfter > 0 || retryReasons[e.Reason] || slices.ContainsFunc(e.Failures, retried)
}

func (e *Error) transient() bool { return transientCodes[e.Code] }

func retried(failure ItemFailure) bool { return retryReasons[failure.Reason] }

func newError(code codes.Code, message string) *Error {
	return &Error{Code: code, Reason: cmp.Or(reasonOfCode[code], ErrInternal), Message: message}
}

// unencodable is the error for a message that was not sent, such as one whose text is not UTF-8.
func unencodable(what string, cause error) *Error {
	return &Error{Code: codes.InvalidArgument, Reason: ErrInvalid, Message: what + ": " + cause.Error()}
}

func fromGRPC(err error, trailers metadata.MD) *Error {
	failed := status.Convert(err)
	trailer := func(name string) string { return strings.Join(trailers.Get(name), "") }
	e := newError(failed.Code(), failed.Message())
	e.Reason = cmp.Or(Reason(trailer("souk-reason")), e.Reason)
	if pushback, err := strconv.Atoi(trailer("grpc-retry-pushback-ms")); err == nil && pushback > 0 {
		e.RetryAfter = time.Duration(pushback) * time.Millisecond
	}
	for _, detail := range failed.Details() {
		switch detail := detail.(type) {
		case *errdetails.ErrorInfo:
			e.Metadata = detail.Metadata
		case *errdetails.BadRequest:
			e.Violations = map[string]string{}
			for _, violation := range detail.FieldViolations {
				e.Violations[violation.Field] = violation.Description
			}
		}
	}
	return e
}

func itemFailure(index int, status *soukv1.ItemStatus) ItemFailure {
	return ItemFailure{index, codes.Code(status.GetCode()), Reason(status.GetReason()), status.GetMessage(), status.GetField()}
}

// itemsFailed takes the code of an item that is worth retrying, if there is one.
func itemsFailed(failures []ItemFailure, response proto.Message) *Error {
	shown := failures[max(slices.IndexFunc(failures, retried), 0)]
	message := fmt.Sprintf("%d failed; item %d: %s: %s", len(failures), shown.Index, shown.Reason, shown.Message)
	return &Error{Code: shown.Code, Reason: ErrItemsFailed, Message: message, Failures: failures, response: response}
}
