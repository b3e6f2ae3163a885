package headwater

import (
	"testing"
	"testing/synctest"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// advertise stores a record, and names a nearer broker in the response.
func (f *fakeCluster) advertise(address string) *Producer {
	producer := f.client.Producer("orders", &ProducerOptions{RackAware: true})
	f.send(producer, 1)
	f.expectOpen("1")
	request := &v1.ProduceRecordsRequest{}
	call := f.receive(request)
	equal(f, request.RackAware, true)
	equal(f, call.headers.Get("headwater-rack"), []string{"b"})
	call.result <- &v1.ProduceRecordsResponse{Cursor: []byte("2"), Records: []*v1.RecordMetadata{{}}, NearestAddress: address}
	synctest.Wait()
	return producer
}

func TestTheClientMovesOnlyToABrokerThatAcceptsItsCursor(t *testing.T) {
	for address, result := range map[string]any{
		secondBroker: &v1.ProduceRecordsResponse{Cursor: []byte("unused")},
		firstBroker:  rejection(codes.FailedPrecondition, "TOPIC_REPLACED"),
	} {
		withCluster(t, Config{Endpoint: firstBroker, Rack: "b"}, func(f *fakeCluster) {
			producer := f.advertise(secondBroker)
			probe := respond[v1.ProduceRecordsRequest](f, result)
			equal(f, string(probe.Cursor), "2")
			equal(f, len(probe.Records), 0)
			synctest.Wait()
			f.send(producer, 1)
			for _, expected := range []string{address, firstBroker} {
				call := f.receive(&v1.ProduceRecordsRequest{})
				equal(f, call.headers.Get(":authority"), []string{expected})
				call.result <- rejection(codes.Unavailable, "")
			}
			equal(f, string(f.store("3").Cursor), "2")
		})
	}
}

func TestALoginInPlainTextIsNotSentToAnAdvertisedMachine(t *testing.T) {
	withCluster(t, Config{Rack: "b", Credentials: Token("secret")}, func(f *fakeCluster) {
		f.advertise("192.0.2.1:7650")
		equal(f, f.addresses(), []string{firstBroker})
	})
}
