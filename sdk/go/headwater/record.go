package headwater

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// Record is an entry of a partition. [Producer.Send] ignores Topic, TopicName, Partition and Offset.
type Record struct {
	// Topic has the form namespace/name.
	Topic     string
	Partition int32
	Offset    int64
	// Key selects the partition, unless it is nil.
	Key []byte
	// Value is nil in a tombstone.
	Value   []byte
	Headers []Header
	// Timestamp has millisecond precision. Default: the time of [Producer.Send].
	Timestamp time.Time
	// TopicName is the topic as it was passed to [Client.Group] or [Client.Read]. In a queue's
	// delivery, it is Topic without the client's own namespace.
	TopicName string
}

// Header is a named value on a record. Names are UTF-8, and may repeat.
type Header struct {
	Name  string
	Value []byte
}

// Position is the start of a read in each partition. The zero value is [Earliest].
type Position struct {
	position *v1.Position
}

// Earliest is the oldest readable record.
func Earliest() Position {
	return Position{}
}

// Latest is the end of the partition, so that only new records are read.
func Latest() Position {
	return Position{&v1.Position{Position: &v1.Position_Bound{Bound: v1.Bound_BOUND_LATEST}}}
}

// AtOffset is the record with this offset, or the next one if compaction has removed it.
func AtOffset(offset int64) Position {
	return Position{&v1.Position{Position: &v1.Position_Offset{Offset: offset}}}
}

// AtTime is the first record with a timestamp at or after t.
func AtTime(t time.Time) Position {
	return Position{&v1.Position{Position: &v1.Position_TimestampMs{TimestampMs: t.UnixMilli()}}}
}

func (p Position) encode() *v1.Position {
	if p.position == nil {
		return &v1.Position{Position: &v1.Position_Bound{Bound: v1.Bound_BOUND_EARLIEST}}
	}
	return p.position
}

// Isolation selects the records of transactions that a consumer sees.
type Isolation = v1.Isolation

// The isolation levels. The zero value means ReadCommitted.
const (
	ReadCommitted   = v1.Isolation_ISOLATION_COMMITTED
	ReadUncommitted = v1.Isolation_ISOLATION_UNCOMMITTED
)

// TopicPartition returns the record's partition, for [Group.Pause] or [Group.Seek].
func (r Record) TopicPartition() TopicPartition {
	return TopicPartition{r.TopicName, r.Partition}
}

// JSON decodes the value into target, as [json.Unmarshal] does. A tombstone is an error.
func (r Record) JSON(target any) error {
	err := errors.New("it is a tombstone; test for a nil Value first")
	if r.Value != nil {
		err = json.Unmarshal(r.Value, target)
	}
	if err != nil {
		return fmt.Errorf("headwater: cannot decode offset %d in partition %d of %s as JSON: %w", r.Offset, r.Partition, r.Topic, err)
	}
	return nil
}

func (r *Record) validate() error {
	if len(r.Headers) >= batchEntriesMax {
		return invalidField("the record has %d headers, but must have fewer than %d", len(r.Headers), batchEntriesMax)
	}
	for _, header := range r.Headers {
		if !utf8.ValidString(header.Name) {
			return fmt.Errorf("headwater: the header name %q must be UTF-8", header.Name)
		}
	}
	return nil
}

// plain returns the record as a protobuf message. The message shares the record's byte slices.
func (r *Record) plain() *v1.Record {
	encoded := &v1.Record{Key: r.Key, Value: r.Value, TimestampMs: new(r.Timestamp.UnixMilli())}
	for _, header := range r.Headers {
		encoded.Headers = append(encoded.Headers, &v1.Header{Name: header.Name, Value: header.Value})
	}
	return encoded
}

func decodeRecord(topic, topicName string, partition int32, encoded *v1.Record) Record {
	record := Record{
		Topic:     topic,
		TopicName: topicName,
		Partition: partition,
		Offset:    encoded.Offset,
		Key:       encoded.Key,
		Value:     encoded.Value,
	}
	if encoded.TimestampMs != nil {
		record.Timestamp = time.UnixMilli(*encoded.TimestampMs)
	}
	for _, header := range encoded.Headers {
		record.Headers = append(record.Headers, Header{header.Name, header.Value})
	}
	return record
}
