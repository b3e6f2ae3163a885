package headwater

import (
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// advertise sends a record. The fake broker responds to the producer's first ProduceRecords request
// with `address` as the nearest broker.
func (f *fakeCluster) advertise(address string) (*Producer, fakeProduceStream) {
	producer := f.producer(1, ProducerOptions{RackAware: true})
	f.send(producer, 1)
	request := &v1.ProduceRecordsRequest{}
	call := f.receive(request)
	equal(f, []any{request.RackAware, call.headers.Get("headwater-rack")}, []any{true, []string{"b"}})
	call.result <- &v1.ProduceRecordsResponse{Cursor: []byte("1"), NearestAddress: address}
	stream := f.openProduce(1 << 20)
	stream.store(stream.receive(), 0)
	synctest.Wait()
	return producer, stream
}

func TestTheClientMovesOnlyToABrokerThatAcceptsItsCursor(t *testing.T) {
	for address, result := range map[string]any{
		secondBroker: &v1.ProduceRecordsResponse{Cursor: []byte("unused")},
		firstBroker:  rejection(codes.FailedPrecondition, "TOPIC_REPLACED"),
	} {
		withCluster(t, Config{Endpoint: firstBroker, Rack: "b"}, func(f *fakeCluster) {
			producer, stream := f.advertise(secondBroker)
			probe := respond[v1.ProduceRecordsRequest](f, result)
			equal(f, []any{string(probe.Cursor), len(probe.Records)}, []any{"1", 0})
			f.automate("ProduceRecords", func() any { return &v1.ProduceRecordsResponse{Cursor: []byte("1")} })
			time.Sleep(metadataAgeMax)
			f.send(producer, 1)
			if address == secondBroker {
				stream = f.openProduce(1 << 20)
			}
			stream.expect("1:1+1")
			equal(f, stream.header(":authority"), address)

			stream.end <- rejection(codes.Unavailable, "")
			equal(f, f.openProduce(1<<20).header(":authority"), firstBroker)
		})
	}
}

func TestALoginInPlainTextIsNotSentToAnAdvertisedMachine(t *testing.T) {
	withCluster(t, Config{Endpoint: firstBroker, Rack: "b", Credentials: Token("secret")}, func(f *fakeCluster) {
		f.advertise("192.0.2.1:7650")
		equal(f, f.addresses(), []string{firstBroker})
	})
}
