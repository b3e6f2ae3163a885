package headwater

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// ErrClosed is the result of using a closed client, producer or group.
var ErrClosed = errors.New("headwater: the client, producer or group is closed")

// ErrLockLost means that the record was no longer locked when the broker received its outcome, so
// the record may be delivered again. The lock has expired, the queue's coordinator has changed, or
// an earlier attempt of the call has taken effect. Test for it with [errors.Is].
var ErrLockLost = errors.New("headwater: the delivery's lock is lost")

// ErrMayBeStored marks a failed record that was sent, and whose acknowledgement is missing. Sending
// it again can store it twice. Any other failed record is not stored. Test for it with [errors.Is].
var ErrMayBeStored = errors.New("the record may be stored")

// mayBeStoredError adds [ErrMayBeStored] to the cause of a failure. [errors.Unwrap] returns nil for
// an error that wraps several errors. So this type wraps only the cause, and matches ErrMayBeStored
// through its Is method.
type mayBeStoredError struct {
	topic string
	cause error
}

func (e *mayBeStoredError) Error() string {
	return fmt.Sprintf("headwater: %v in %s, but its acknowledgement is missing: %v", ErrMayBeStored, e.topic, e.cause)
}

func (e *mayBeStoredError) Is(target error) bool {
	return target == ErrMayBeStored
}

func (e *mayBeStoredError) Unwrap() error {
	return e.cause
}

// Error is the failure of a call or of one partition. It may be wrapped, so use [errors.As].
type Error struct {
	// Code is the gRPC status code.
	Code codes.Code
	// Reason is a stable identifier, such as TOPIC_NOT_FOUND. It is empty for a transport failure.
	Reason string
	// Message describes the failure, with the limit and the remedy where they apply.
	Message string
	// Metadata holds named details, such as the valid range of offsets.
	Metadata map[string]string

	retriable  bool
	retryDelay time.Duration
	// An earlier attempt reached a broker, and may have taken effect.
	isRepeat bool
	// Further errors of the same call, or nil.
	related error
}

// Error returns the reason and the message. If the reason is empty, the code takes its place.
func (e *Error) Error() string {
	return fmt.Sprintf("%s: %s", cmp.Or(e.Reason, e.Code.String()), e.Message)
}

// Is makes an error with the reason RECORD_NOT_LOCKED match [ErrLockLost].
func (e *Error) Is(target error) bool {
	return target == ErrLockLost && e.Reason == "RECORD_NOT_LOCKED"
}

// Unwrap returns further errors of the same call, such as the error of its context, or nil.
func (e *Error) Unwrap() error {
	return e.related
}

// mergeErrors is like [errors.Join]. But if the first error is an [Error], the result is one too,
// because programs use the type assertion err.(*Error) on it.
func mergeErrors(errs []error) error {
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if len(errs) < 2 {
		return cmp.Or(errs...)
	}
	first, ok := errs[0].(*Error)
	if !ok {
		return errors.Join(errs...)
	}
	merged := *first
	merged.related = errors.Join(errs...)
	for _, other := range errs[1:] {
		if other != errs[0] {
			merged.Message += "; " + other.Error()
		}
	}
	return &merged
}

// Reason returns the reason of the [Error] in err's tree, or the empty string.
func Reason(err error) string {
	if failure, ok := errors.AsType[*Error](err); ok {
		return failure.Reason
	}
	return ""
}

// asRetriable returns the [Error] in err's tree if another attempt may succeed.
func asRetriable(err error) (*Error, bool) {
	failure, ok := errors.AsType[*Error](err)
	return failure, ok && failure.retriable
}

func timeoutError(format string, arguments ...any) *Error {
	return &Error{Code: codes.DeadlineExceeded, Message: fmt.Sprintf(format, arguments...), retriable: true}
}

func invalidField(format string, arguments ...any) *Error {
	return &Error{Code: codes.InvalidArgument, Reason: "INVALID_FIELD", Message: fmt.Sprintf(format, arguments...)}
}

func isRepeat(err error) bool {
	failure, ok := errors.AsType[*Error](err)
	return ok && failure.isRepeat
}

func statusError(err error) *Error {
	received := status.Convert(err)
	failure := &Error{Code: received.Code(), Message: received.Message()}
	for _, detail := range received.Details() {
		switch detail := detail.(type) {
		case *errdetails.ErrorInfo:
			if detail.Domain == "headwater.dev" {
				failure.Reason, failure.Metadata = detail.Reason, detail.Metadata
			}
		case *errdetails.RetryInfo:
			failure.retriable, failure.retryDelay = true, detail.RetryDelay.AsDuration()
		}
	}
	switch failure.Code {
	case codes.Unavailable, codes.DeadlineExceeded:
		failure.retriable = true
	case codes.Canceled, codes.Internal, codes.Unknown:
		failure.retriable = failure.retriable || failure.Reason == ""
	}
	return failure
}

func entryError(entry *v1.Error) *Error {
	return &Error{
		Code:      codes.Code(entry.Code),
		Reason:    entry.Reason,
		Message:   entry.Message,
		Metadata:  entry.Metadata,
		retriable: entry.Retriable,
	}
}
