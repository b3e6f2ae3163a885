package headwater

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
)

// Programs written for version 0.2.0 compare the errors tested in this file with ==, and use type
// assertions on them. So these errors must not be wrapped.

func TestFlushAndCloseReturnTheVeryErrorOfTheFirstFailedRecord(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.producer(1, ProducerOptions{})
		futures := f.sendFull(producer, 2)
		flushed := start(func() error { return producer.Flush(f.Context()) })
		stream := f.openProduce(1 << 20)
		stream.reject(stream.receive(), "STORAGE_FULL")
		stream.reject(stream.receive(), "ORDER_BROKEN")
		stream.reject(stream.receive(), "DENIED")
		equal(f, <-flushed == f.failure(futures[0]), true)

		invalid := producer.Send(context.Background(), Record{Headers: []Header{{Name: "\xff"}}})
		equal(f, producer.Close() == f.failure(invalid), true)
		f.send(producer, 1)
		equal(f, producer.Flush(f.Context()) == ErrClosed, true)
	})
}

func TestAFlushReturnsTheVeryErrorOfItsContextAndLeavesFailuresToTheNext(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		producer := f.producer(1, ProducerOptions{})
		ctx, cancel := context.WithTimeout(f.Context(), time.Second)
		defer cancel()
		invalid := producer.Send(ctx, Record{Headers: []Header{{Name: "\xff"}}})
		f.send(producer, 1)
		stream := f.openProduce(1 << 20)
		equal(f, producer.Flush(ctx) == context.DeadlineExceeded, true)
		stream.store(stream.receive(), 0)
		equal(f, producer.Flush(f.Context()) == f.failure(invalid), true)
	})
}

func TestARecordThatMayBeStoredUnwrapsToItsCause(t *testing.T) {
	withCluster(t, Config{}, func(f *fakeCluster) {
		future := f.send(f.producer(1, ProducerOptions{}), 1)
		stream := f.openProduce(1 << 20)
		stream.reject(stream.receive(), "STORAGE_FAILED")
		err := f.failure(future)
		_, isError := errors.Unwrap(err).(*Error)
		equal(f, []bool{isError, errors.Is(err, ErrMayBeStored)}, []bool{true, true})
	})
}

func TestClosingAGroupReturnsTheBrokersFailureUnwrapped(t *testing.T) {
	for code, end := range map[codes.Code]func(fakeConsumeStream){
		codes.PermissionDenied: func(stream fakeConsumeStream) { stream.end <- rejection(codes.PermissionDenied, "DENIED") },
		codes.DeadlineExceeded: func(fakeConsumeStream) {},
	} {
		for _, closeGroup := range []func(*Group) error{(*Group).Close, (*Group).CommitAndClose} {
			withCluster(t, Config{}, func(f *fakeCluster) {
				group := f.group(nil)
				result := f.poll(group)
				stream := f.join(1, 0)
				stream.deliver(partitionData(0, 0))
				<-result
				closed := start(func() error { return closeGroup(group) })
				synctest.Wait()
				end(stream)
				err := <-closed
				if failure, ok := err.(*Error); !ok || failure.Code != code {
					f.Fatalf("got the %T %v, want an *Error with %v", err, err, code)
				}
			})
		}
	}
}
