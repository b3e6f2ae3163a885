package headwater

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/grpc/codes"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

type produceStream = stream[v1.ProduceStreamRequest, v1.ProduceStreamResponse]

// topicView is the topic metadata with which a pipeline chooses partitions and encodes batches. It
// is immutable once a [setup] has handed it to the sender.
type topicView struct {
	id       string
	revision int64
	// Whether each partition has a live leader.
	hasLeader      []bool
	keylessChoices []int32
	batchBytesMax  int
	// The codec of the batches. It is zero if the user may not read the topic's settings. The
	// sender then sends individual records, and the broker compresses them with the topic's codec.
	codec Compression
	// A client with a rack sends empty ProduceRecords requests, whose responses name a broker in
	// that rack. This is the cursor for the next such request.
	rackCursor []byte
}

// setup is one attempt to load the topic's metadata for a [sender], and to get a producer id and a
// stream if the sender lacks them. It runs on a goroutine of its own.
type setup struct {
	caller                     caller
	settings                   pipelineSettings
	previous                   topicView
	needsStream, needsIdentity bool
	startedAt                  time.Time

	view     topicView
	identity *v1.Producer
	stream   *produceStream
	limits   *v1.ProduceStreamOpened
	err      error
}

func (s *setup) run(ctx context.Context) error {
	if err := s.loadView(ctx); err != nil {
		return err
	}
	if s.needsIdentity {
		response, err := v1.NewProducerServiceClient(s.caller).InitProducer(ctx, &v1.InitProducerRequest{})
		if err != nil {
			return err
		}
		s.identity = response.Producer
	}
	if !s.needsStream {
		return nil
	}
	open := &v1.ProduceStreamOpen{DefaultTopic: s.settings.topic, Acks: v1.Acks_ACKS_ALL, Compression: s.settings.compression}
	request := &v1.ProduceStreamRequest{Message: &v1.ProduceStreamRequest_Open{Open: open}}
	stream, opened, err := openStream[v1.ProduceStreamRequest, v1.ProduceStreamResponse](
		ctx, s.caller, v1.ProducerService_ProduceStream_FullMethodName, request)
	s.stream, s.limits = stream, opened.GetOpened()
	return err
}

func (s *setup) loadView(ctx context.Context) error {
	metadata, err := s.metadata(ctx)
	if Reason(err) == "DENIED" {
		if _, err := s.produceNothing(ctx, nil); err != nil {
			return err
		}
		return errUndescribed
	}
	if err != nil {
		return err
	}
	if !s.isWritable(metadata) {
		// The topic or the partition seems to be missing, or RackAware is set without a rack. An
		// empty ProduceRecords request confirms the metadata with the quorum, and returns the exact
		// error.
		if _, err := s.produceNothing(ctx, nil); err != nil {
			return err
		}
		return &Error{Code: codes.Unavailable, Message: "the broker's metadata of the topic was out of date", retriable: true}
	}
	topic := metadata.Topics[0]
	s.view = topicView{id: topic.TopicId, revision: topic.Revision, batchBytesMax: int(topic.MessageBytesMax)}
	s.locateLeaders(metadata)
	if s.view.codec, err = s.codec(ctx); err != nil {
		return err
	}
	return s.approachRack(ctx)
}

func (s *setup) metadata(ctx context.Context) (*v1.Metadata, error) {
	conn, err := s.caller.pool.get()
	if err != nil {
		return nil, err
	}
	response, err := v1.NewClusterServiceClient(s.caller).GetMetadata(ctx, &v1.GetMetadataRequest{Topics: []string{s.settings.topic}})
	if response.GetQuorumLost() {
		// This broker has lost contact with the quorum, so it cannot learn the current leaders. Use
		// another address for the next calls.
		s.caller.pool.failOver(conn, false)
	}
	return response.GetMetadata(), err
}

func (s *setup) isWritable(metadata *v1.Metadata) bool {
	if len(metadata.GetTopics()) != 1 || s.settings.isRackAware && s.caller.rack == "" {
		return false
	}
	return s.settings.partition >= 0 && int(s.settings.partition) < len(metadata.Topics[0].Partitions)
}

func (s *setup) locateLeaders(metadata *v1.Metadata) {
	racks := map[int32]string{}
	for _, broker := range metadata.Brokers {
		if broker.State != v1.BrokerState_BROKER_STATE_FENCED {
			racks[broker.BrokerId] = broker.Rack
		}
	}
	var all, led, inRack []int32
	for _, partition := range metadata.Topics[0].Partitions {
		rack, hasLeader := racks[partition.Leader]
		s.view.hasLeader = append(s.view.hasLeader, hasLeader)
		all = append(all, partition.Partition)
		if hasLeader {
			led = append(led, partition.Partition)
		}
		if hasLeader && s.settings.isRackAware && rack == s.caller.rack {
			inRack = append(inRack, partition.Partition)
		}
	}
	for _, choices := range [][]int32{inRack, led, all} {
		if s.view.keylessChoices == nil {
			s.view.keylessChoices = choices
		}
	}
}

func (s *setup) codec(ctx context.Context) (Compression, error) {
	if s.settings.compression != 0 {
		return s.settings.compression, nil
	}
	if s.view.id == s.previous.id && s.view.revision == s.previous.revision {
		return s.previous.codec, nil
	}
	response, err := v1.NewTopicServiceClient(s.caller).GetTopic(ctx, &v1.GetTopicRequest{Name: s.settings.topic})
	config := response.GetTopic().GetEffectiveConfig()
	if config == nil {
		return 0, err
	}
	return cmp.Or(config.GetCompression(), CompressionNone), nil
}

// approachRack moves the client to a broker in its rack, in the background.
func (s *setup) approachRack(ctx context.Context) error {
	if s.caller.rack == "" {
		return nil
	}
	var cursor []byte
	if s.view.id == s.previous.id {
		cursor = s.previous.rackCursor
	}
	response, err := s.produceNothing(ctx, cursor)
	if Reason(err) == "TOPIC_REPLACED" {
		response, err = s.produceNothing(ctx, nil)
	}
	if err != nil {
		return err
	}
	s.view.rackCursor = response.Cursor
	if response.NearestAddress != "" {
		s.caller.prefer(response.NearestAddress, producerProbe(s.settings.topic, response.Cursor))
	}
	return nil
}

func (s *setup) produceNothing(ctx context.Context, cursor []byte) (*v1.ProduceRecordsResponse, error) {
	request := &v1.ProduceRecordsRequest{Topic: s.settings.topic, Cursor: cursor, RackAware: s.settings.isRackAware}
	if s.settings.hasPartition {
		request.Partition = &s.settings.partition
	}
	return v1.NewProducerServiceClient(s.caller).ProduceRecords(ctx, request)
}
