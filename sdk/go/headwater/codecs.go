package headwater

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// Compression is the codec of stored batches.
type Compression = v1.Compression

// The codecs. The zero value selects the topic's setting.
const (
	CompressionNone   = v1.Compression_COMPRESSION_NONE
	CompressionGzip   = v1.Compression_COMPRESSION_GZIP
	CompressionSnappy = v1.Compression_COMPRESSION_SNAPPY
	CompressionLZ4    = v1.Compression_COMPRESSION_LZ4
	CompressionZstd   = v1.Compression_COMPRESSION_ZSTD
)

const (
	// The largest decompressed batch that the client accepts. It is twice the limit that the broker
	// applies when it decodes a batch for a client.
	decompressedBytesMax = 32 << 20
	// The broker decompresses a batch to validate it, and limits the memory for that work. The zstd
	// window must fit into this memory.
	zstdWindowBytes = 1 << 20
	// Java's framing for snappy starts with this magic and two version numbers.
	xerialMagic       = "\x82SNAPPY\x00"
	xerialHeaderBytes = 16
)

var (
	errNeedsBroker   = errors.New("a batch has a codec or a window size that the SDK does not support")
	errExpandsTooFar = fmt.Errorf("a batch expands to more than %d MiB", decompressedBytesMax>>20)
)

// codecs keeps compressors and decompressors for reuse, because they are expensive to allocate for
// each batch. It is not safe for concurrent use.
type codecs struct {
	gzipWriter  *gzip.Writer
	lz4Writer   *lz4.Writer
	zstdEncoder *zstd.Encoder
	gzipReader  gzip.Reader
	lz4Reader   *lz4.Reader
	zstdDecoder *zstd.Decoder
}

func canCompress(codec Compression) bool {
	return codec >= CompressionNone && codec <= CompressionZstd
}

// compress compresses the records of `batch`. Both `batch` and the result start with
// `batchHeaderBytes` of room for the header, which is written later.
func (c *codecs) compress(codec Compression, batch []byte) (compressed []byte, err error) {
	if codec == CompressionNone {
		return batch, nil
	}
	records := batch[batchHeaderBytes:]
	compressed = make([]byte, batchHeaderBytes, batchHeaderBytes+len(records)/2)
	switch codec {
	case CompressionGzip:
		if c.gzipWriter == nil {
			c.gzipWriter = gzip.NewWriter(nil)
		}
		return appendThrough(compressed, c.gzipWriter, records)
	case CompressionSnappy:
		return append(compressed, xerial.Encode(nil, records)...), nil
	case CompressionLZ4:
		if c.lz4Writer == nil {
			c.lz4Writer = lz4.NewWriter(nil)
			err = c.lz4Writer.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false))
		}
		if err != nil {
			return nil, err
		}
		return appendThrough(compressed, c.lz4Writer, records)
	default:
		if c.zstdEncoder == nil {
			c.zstdEncoder, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(zstdWindowBytes))
		}
		if err != nil {
			return nil, err
		}
		return c.zstdEncoder.EncodeAll(records, compressed), nil
	}
}

type compressor interface {
	io.WriteCloser
	Reset(io.Writer)
}

func appendThrough(output []byte, writer compressor, input []byte) ([]byte, error) {
	buffer := bytes.NewBuffer(output)
	writer.Reset(buffer)
	_, err := writer.Write(input)
	err = errors.Join(err, writer.Close())
	return buffer.Bytes(), err
}

func (c *codecs) decompress(codec Compression, input []byte) (records []byte, err error) {
	switch codec {
	case CompressionNone:
		return input, nil
	case CompressionGzip:
		if err := c.gzipReader.Reset(bytes.NewReader(input)); err != nil {
			return nil, err
		}
		return readBounded(&c.gzipReader, len(input))
	case CompressionSnappy:
		return decompressSnappy(input)
	case CompressionLZ4:
		if c.lz4Reader == nil {
			c.lz4Reader = lz4.NewReader(nil)
		}
		c.lz4Reader.Reset(bytes.NewReader(input))
		return readBounded(c.lz4Reader, len(input))
	case CompressionZstd:
		if c.zstdDecoder == nil {
			c.zstdDecoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(decompressedBytesMax))
		}
		if err == nil {
			records, err = c.zstdDecoder.DecodeAll(input, nil)
		}
		if errors.Is(err, zstd.ErrDecoderSizeExceeded) {
			return nil, errExpandsTooFar
		} else if errors.Is(err, zstd.ErrWindowSizeExceeded) {
			return nil, errNeedsBroker
		}
		return records, err
	}
	return nil, errNeedsBroker
}

func readBounded(reader io.Reader, compressedBytes int) ([]byte, error) {
	output := bytes.NewBuffer(make([]byte, 0, 2*compressedBytes+bytes.MinRead))
	_, err := output.ReadFrom(io.LimitReader(reader, decompressedBytesMax+1))
	if output.Len() > decompressedBytesMax {
		return nil, errExpandsTooFar
	}
	return output.Bytes(), err
}

// decompressSnappy accepts Java's framing, and the single raw block that other Kafka clients write.
func decompressSnappy(input []byte) (records []byte, err error) {
	if len(input) < xerialHeaderBytes || string(input[:len(xerialMagic)]) != xerialMagic {
		return appendSnappyBlock(nil, input)
	}
	for input = input[xerialHeaderBytes:]; len(input) > 0 && err == nil; {
		if len(input) < 4 || int64(binary.BigEndian.Uint32(input)) > int64(len(input)-4) {
			return nil, errMalformed
		}
		end := 4 + binary.BigEndian.Uint32(input)
		records, err = appendSnappyBlock(records, input[4:end])
		input = input[end:]
	}
	return records, err
}

func appendSnappyBlock(records, block []byte) ([]byte, error) {
	size, err := s2.DecodedLen(block)
	if err != nil {
		return nil, err
	}
	if size > decompressedBytesMax-len(records) {
		return nil, errExpandsTooFar
	}
	start := len(records)
	records = slices.Grow(records, size)[:start+size]
	_, err = s2.Decode(records[start:], block)
	return records, err
}
