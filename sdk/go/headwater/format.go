package headwater

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/bits"
	"strings"
	"time"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// The positions of the fields in the header of a Kafka record batch, format v2.
const (
	baseOffsetAt      = 0
	lengthAt          = 8
	leaderEpochAt     = 12
	magicAt           = 16
	crcAt             = 17
	attributesAt      = 21
	lastOffsetDeltaAt = 23
	baseTimestampAt   = 27
	maxTimestampAt    = 35
	producerIDAt      = 43
	producerEpochAt   = 51
	baseSequenceAt    = 53
	recordCountAt     = 57
	batchHeaderBytes  = 61
)

const (
	batchMagic = 2

	codecMask      = 0x07
	appendTimeFlag = 0x08
	controlFlag    = 0x20

	// Upper bounds on the bytes that the encoding adds to each record and to each header, for
	// lengths, attributes, deltas and counts.
	recordOverheadBytes = 36
	headerOverheadBytes = 10
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	errMalformed = errors.New("a batch is malformed")
	errChecksum  = errors.New("a batch does not match its checksum")
)

// batchHeader holds the fields that a producer chooses.
type batchHeader struct {
	codec                       Compression
	count                       int
	baseTimestamp, maxTimestamp int64
	producer                    *v1.Producer
	baseSequence                int32
}

// writeTo writes the header into the first `batchHeaderBytes` of `batch`. The records must already
// be in `batch`, because the header has their length and checksum.
func (h batchHeader) writeTo(batch []byte) {
	order := binary.BigEndian
	order.PutUint64(batch[baseOffsetAt:], 0)
	order.PutUint32(batch[lengthAt:], uint32(len(batch)-leaderEpochAt))
	order.PutUint32(batch[leaderEpochAt:], 0)
	batch[magicAt] = batchMagic
	order.PutUint16(batch[attributesAt:], uint16(h.codec-CompressionNone))
	order.PutUint32(batch[lastOffsetDeltaAt:], uint32(h.count-1))
	order.PutUint64(batch[baseTimestampAt:], uint64(h.baseTimestamp))
	order.PutUint64(batch[maxTimestampAt:], uint64(h.maxTimestamp))
	order.PutUint64(batch[producerIDAt:], uint64(h.producer.Id))
	order.PutUint16(batch[producerEpochAt:], uint16(h.producer.Epoch))
	order.PutUint32(batch[baseSequenceAt:], uint32(h.baseSequence))
	order.PutUint32(batch[recordCountAt:], uint32(h.count))
	order.PutUint32(batch[crcAt:], crc32.Checksum(batch[attributesAt:], castagnoli))
}

// sizeBound returns an upper bound on the record's size in a batch.
func (r *Record) sizeBound() int {
	size := recordOverheadBytes + len(r.Key) + len(r.Value)
	for _, header := range r.Headers {
		size += headerOverheadBytes + len(header.Name) + len(header.Value)
	}
	return size
}

func appendRecord(batch []byte, record *Record, timestampDelta, offsetDelta int64) []byte {
	length := 1 + varintSize(timestampDelta) + varintSize(offsetDelta)
	length += fieldSize(len(record.Key)) + fieldSize(len(record.Value)) + varintSize(int64(len(record.Headers)))
	for _, header := range record.Headers {
		length += fieldSize(len(header.Name)) + fieldSize(len(header.Value))
	}
	batch = binary.AppendVarint(batch, int64(length))
	batch = append(batch, 0) // attributes
	batch = binary.AppendVarint(batch, timestampDelta)
	batch = binary.AppendVarint(batch, offsetDelta)
	batch = appendField(batch, record.Key)
	batch = appendField(batch, record.Value)
	batch = binary.AppendVarint(batch, int64(len(record.Headers)))
	for _, header := range record.Headers {
		batch = binary.AppendVarint(batch, int64(len(header.Name)))
		batch = append(batch, header.Name...)
		batch = appendField(batch, header.Value)
	}
	return batch
}

func appendField(batch, field []byte) []byte {
	if field == nil {
		return binary.AppendVarint(batch, -1)
	}
	return append(binary.AppendVarint(batch, int64(len(field))), field...)
}

// fieldSize returns the encoded size of a field with its length prefix. Pass 0 for a null field:
// its prefix -1 takes one byte, as the prefix 0 does.
func fieldSize(length int) int {
	return varintSize(int64(length)) + length
}

func varintSize(value int64) int {
	zigzag := uint64(value<<1) ^ uint64(value>>63)
	return (bits.Len64(zigzag|1) + 6) / 7
}

// recordReader decodes the uncompressed records of one batch. The keys and values that it returns
// point into the batch's buffer.
type recordReader struct {
	fields        fieldReader
	remaining     int
	baseOffset    int64
	baseTimestamp int64
	// The batch has the timestamp type LogAppendTime, so every record's timestamp is
	// `baseTimestamp`.
	hasAppendTime bool
}

// openBatch validates the first batch in `batches`, and returns a reader for it and the remaining
// bytes. The reader is empty if the batch is a control batch, or ends before `position`.
func openBatch(batches []byte, position int64, codecs *codecs) (reader recordReader, rest []byte, err error) {
	order := binary.BigEndian
	if len(batches) < batchHeaderBytes || batches[magicAt] != batchMagic {
		return reader, nil, errMalformed
	}
	size := leaderEpochAt + int64(order.Uint32(batches[lengthAt:]))
	if size < batchHeaderBytes || size > int64(len(batches)) {
		return reader, nil, errMalformed
	}
	batch, rest := batches[:size], batches[size:]
	if crc32.Checksum(batch[attributesAt:], castagnoli) != order.Uint32(batch[crcAt:]) {
		return reader, nil, errChecksum
	}
	attributes := order.Uint16(batch[attributesAt:])
	count := int32(order.Uint32(batch[recordCountAt:]))
	reader.baseOffset = int64(order.Uint64(batch[baseOffsetAt:]))
	lastOffset := reader.baseOffset + int64(order.Uint32(batch[lastOffsetDeltaAt:]))
	if count < 0 {
		return reader, nil, errMalformed
	}
	if attributes&controlFlag != 0 || count == 0 || lastOffset < position {
		return reader, rest, nil
	}
	reader.baseTimestamp = int64(order.Uint64(batch[baseTimestampAt:]))
	if attributes&appendTimeFlag != 0 {
		reader.hasAppendTime = true
		reader.baseTimestamp = int64(order.Uint64(batch[maxTimestampAt:]))
	}
	reader.remaining = int(count)
	reader.fields.bytes, err = codecs.decompress(CompressionNone+Compression(attributes&codecMask), batch[batchHeaderBytes:])
	return reader, rest, err
}

// read decodes the next record into `record`, except for the topic and the partition. Call it only
// while `remaining` is above 0.
func (r *recordReader) read(record *Record) error {
	fields := &r.fields
	length := fields.varint()
	end := int64(fields.at) + length
	fields.at++ // attributes
	timestampDelta := fields.varint()
	if r.hasAppendTime {
		timestampDelta = 0
	}
	record.Timestamp = time.UnixMilli(r.baseTimestamp + timestampDelta)
	record.Offset = r.baseOffset + fields.varint()
	record.Key = fields.field()
	record.Value = fields.field()
	record.Headers = nil
	// Each header takes at least two bytes. Reject a count that cannot fit into the remaining
	// bytes, so that a corrupt count cannot cause a huge allocation.
	if count := fields.varint(); count < 0 || count > int64(len(fields.bytes)-fields.at)/2 {
		return errMalformed
	} else if count > 0 {
		record.Headers = make([]Header, count)
	}
	for i := range record.Headers {
		record.Headers[i].Name = strings.ToValidUTF8(string(fields.field()), "\uFFFD")
		record.Headers[i].Value = fields.field()
	}
	if fields.isMalformed || int64(fields.at) != end {
		return errMalformed
	}
	r.remaining--
	return nil
}

// fieldReader decodes the fields of records. If a field is malformed, the method returns a zero
// value and sets `isMalformed`, so the caller can check once after several reads.
type fieldReader struct {
	bytes       []byte
	at          int
	isMalformed bool
}

func (r *fieldReader) varint() int64 {
	var zigzag uint64
	for shift := uint(0); shift < 64 && r.at < len(r.bytes); shift += 7 {
		next := r.bytes[r.at]
		r.at++
		zigzag |= uint64(next&0x7f) << shift
		if next < 0x80 {
			return int64(zigzag>>1) ^ -int64(zigzag&1)
		}
	}
	r.isMalformed = true
	return 0
}

// field returns the next length-prefixed field as a slice of the batch. The slice has no spare
// capacity, so that appending to it cannot overwrite the next record.
func (r *fieldReader) field() []byte {
	length := r.varint()
	if length < 0 || length > int64(len(r.bytes)-r.at) {
		r.isMalformed = r.isMalformed || length != -1
		return nil
	}
	start := r.at
	r.at += int(length)
	return r.bytes[start:r.at:r.at]
}

// partitionOf returns the partition that Kafka's Java client chooses for a key, by its murmur2 hash.
func partitionOf(key []byte, partitions int) int {
	const seed, multiplier = 0x9747b28c, 0x5bd1e995
	hash := seed ^ uint32(len(key))
	for ; len(key) >= 4; key = key[4:] {
		word := binary.LittleEndian.Uint32(key) * multiplier
		word = (word ^ word>>24) * multiplier
		hash = hash*multiplier ^ word
	}
	for i, tail := range key {
		hash ^= uint32(tail) << (8 * i)
	}
	if len(key) > 0 {
		hash *= multiplier
	}
	hash = (hash ^ hash>>13) * multiplier
	hash ^= hash >> 15
	return int(hash & 0x7fffffff % uint32(partitions))
}
