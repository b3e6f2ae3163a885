package headwater

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// ReplicationTransport is the path of records from a leader to its followers in other racks.
type ReplicationTransport = v1.ReplicationTransport

const (
	// ReplicationDirect uses the connections between the brokers. It is the default.
	ReplicationDirect = v1.ReplicationTransport_REPLICATION_TRANSPORT_DIRECT
	// ReplicationBucket sends the records through the object store of tiered storage, as long as
	// that store works and is cheaper than the direct connections. Records take longer to be
	// committed.
	ReplicationBucket = v1.ReplicationTransport_REPLICATION_TRANSPORT_BUCKET
)

// GetReplicationTransport returns the transport in effect, or zero if the caller may not see the topic's settings.
func (c *Client) GetReplicationTransport(ctx context.Context, topic string) (ReplicationTransport, error) {
	response, err := c.topics().GetTopic(ctx, &v1.GetTopicRequest{Name: c.qualify(topic)})
	if response.GetTopic().GetConfig() == nil {
		return 0, err
	}
	return cmp.Or(response.ExtendedConfig.GetReplicationTransport(), ReplicationDirect), nil
}

// SetReplicationTransport changes a topic's transport. Zero restores the default.
func (c *Client) SetReplicationTransport(ctx context.Context, topic string, transport ReplicationTransport) error {
	request := &v1.UpdateTopicRequest{
		Topic:      &Topic{Name: c.qualify(topic)},
		UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"config.replication_transport"}},
	}
	if transport != 0 {
		request.ExtendedConfig = &v1.ExtendedTopicConfig{ReplicationTransport: &transport}
	}
	_, err := c.topics().UpdateTopic(ctx, request)
	return err
}
