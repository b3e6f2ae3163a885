package headwater

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// encodedBatch returns a batch with a record at each offset. Its header names `codec`, but its
// records are not compressed.
func encodedBatch(codec Compression, offsets ...int64) []byte {
	batch := make([]byte, batchHeaderBytes)
	for _, offset := range offsets {
		batch = appendRecord(batch, &Record{Key: []byte("key"), Value: []byte("tea"), Headers: []Header{{"name", nil}}}, 0, offset)
	}
	batchHeader{codec: codec, count: len(offsets), producer: &v1.Producer{}}.writeTo(batch)
	binary.BigEndian.PutUint32(batch[lastOffsetDeltaAt:], uint32(slices.Max(offsets)))
	return withChecksum(batch)
}

func withChecksum(batch []byte) []byte {
	binary.BigEndian.PutUint32(batch[crcAt:], crc32.Checksum(batch[attributesAt:], castagnoli))
	return batch
}

func readChunk(batches []byte, position int64) (records []Record, err error) {
	c, p := &chunk{batches: batches}, &assignedPartition{position: position}
	for record := (Record{}); c.read(&record, p, &codecs{}); {
		records = append(records, record)
	}
	return records, c.err
}

func TestACompactedBatchIsReadFromThePosition(t *testing.T) {
	records := must(readChunk(encodedBatch(CompressionNone, 0, 4, 300), 2))
	equal(t, []int64{int64(len(records)), records[0].Offset, records[1].Offset}, []int64{2, 4, 300})
}

func TestAppendingToAConsumedRecordChangesNoOther(t *testing.T) {
	var batch []byte
	for offset := range int64(2) {
		batch = appendRecord(batch, &Record{Key: []byte{}, Value: []byte("tea"), Headers: []Header{{"a", []byte("1")}, {"b", []byte("2")}}}, 0, offset)
	}
	intact, reader := bytes.Clone(batch), recordReader{fields: fieldReader{bytes: batch}, remaining: 2}
	var first, second Record
	equal(t, []error{reader.read(&first), reader.read(&second)}, []error{nil, nil})
	for _, field := range [][]byte{first.Key, first.Value, first.Headers[0].Value, first.Headers[1].Value} {
		_ = append(field, 0xff)
	}
	_ = append(first.Headers, Header{})
	equal(t, []any{batch, second.Headers}, []any{intact, first.Headers})
}

func TestDamagedBytesAreErrorsAndNeverPanic(t *testing.T) {
	intact := encodedBatch(CompressionNone, 0, 1)
	for at := 1; at < len(intact); at++ {
		_, err := readChunk(intact[:at], 0)
		equal(t, err, errMalformed)
	}
	for at := attributesAt; at < len(intact); at++ {
		for change := range byte(255) {
			damaged := bytes.Clone(intact)
			damaged[at] ^= change + 1
			_, err := readChunk(damaged, 0)
			equal(t, err, errChecksum)
			records, _ := readChunk(withChecksum(damaged), 0)
			equal(t, len(records) <= 2, true)
		}
	}
}

func TestDecompressionIsBounded(t *testing.T) {
	large := make([]byte, batchHeaderBytes+decompressedBytesMax+1)
	for codec := CompressionGzip; codec <= CompressionZstd; codec++ {
		var c codecs
		_, err := c.decompress(codec, must(c.compress(codec, large))[batchHeaderBytes:])
		equal(t, err, errExpandsTooFar)
		small := must(c.compress(codec, large[:batchHeaderBytes+100_000]))
		equal(t, len(must(c.decompress(codec, small[batchHeaderBytes:]))), 100_000)
	}
	equal(t, string(must(decompressSnappy(s2.EncodeSnappy(nil, []byte("raw"))))), "raw")
}
