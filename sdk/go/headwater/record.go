package headwater

import (
	"bytes"
	"fmt"
	"time"
	"unicode/utf8"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// Record is an entry of a partition. [Producer.Send] ignores Topic, Partition and Offset.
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

// Upper bounds on the framing of a batch, from ProduceRecordsResponse.batch_bytes_max.
const (
	batchOverheadBytes  = 61
	recordOverheadBytes = 32
	headerOverheadBytes = 10
)

// encode copies the record, so that the caller cannot change a request between its attempts.
func (r *Record) encode() (encoded *v1.Record, size int, err error) {
	timestamp := r.Timestamp
	if timestamp.IsZero() {
		timestamp = time.Now()
	}
	encoded = &v1.Record{Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value), TimestampMs: new(timestamp.UnixMilli())}
	size = recordOverheadBytes + len(r.Key) + len(r.Value)
	for _, header := range r.Headers {
		if !utf8.ValidString(header.Name) {
			return nil, 0, fmt.Errorf("headwater: the header name %q must be UTF-8", header.Name)
		}
		encoded.Headers = append(encoded.Headers, &v1.Header{Name: header.Name, Value: bytes.Clone(header.Value)})
		size += headerOverheadBytes + len(header.Name) + len(header.Value)
	}
	return encoded, size, nil
}

func decodeRecord(topic string, partition int32, encoded *v1.Record) Record {
	record := Record{
		Topic:     topic,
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
