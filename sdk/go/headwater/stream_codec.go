package headwater

import (
	"bytes"

	"google.golang.org/grpc/encoding"
	grpcproto "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// The field numbers of ConsumeResponse.data and PartitionData.batches.
const (
	dataField    = 1
	batchesField = 15
)

// streamCodec copies the batches of a ConsumeResponse once, where gRPC's own codec copies them twice.
type streamCodec struct {
	encoding.CodecV2
}

func newStreamCodec() streamCodec {
	return streamCodec{encoding.GetCodecV2(grpcproto.Name)}
}

// Name returns the empty string, because gRPC appends a codec's name to the content type, which
// must stay application/grpc.
func (streamCodec) Name() string {
	return ""
}

func (c streamCodec) Unmarshal(frames mem.BufferSlice, message any) error {
	response, ok := message.(*v1.ConsumeResponse)
	if !ok {
		return c.CodecV2.Unmarshal(frames, message)
	}
	parts := make([][]byte, len(frames))
	for i, frame := range frames {
		parts[i] = frame.ReadOnlyData()
	}
	// Use bytes.Join instead of frames.Materialize, which would zero the new buffer before it
	// copies the frames.
	encodedData, err := unmarshalExcept(bytes.Join(parts, nil), dataField, response)
	if err != nil || encodedData == nil {
		return err
	}
	data := &v1.PartitionData{}
	response.Message = &v1.ConsumeResponse_Data{Data: data}
	data.Batches, err = unmarshalExcept(encodedData, batchesField, data)
	return err
}

// unmarshalExcept returns the contents of one length-delimited field without a copy, or nil if it is
// absent. It decodes all other fields into the message.
func unmarshalExcept(encoded []byte, field protowire.Number, message proto.Message) ([]byte, error) {
	for at := 0; at < len(encoded); {
		number, kind, size := protowire.ConsumeField(encoded[at:])
		if size < 0 {
			return nil, protowire.ParseError(size)
		}
		if number == field && kind == protowire.BytesType {
			_, _, tagSize := protowire.ConsumeTag(encoded[at:])
			contents, _ := protowire.ConsumeBytes(encoded[at+tagSize:])
			others := append(encoded[:at:at], encoded[at+size:]...)
			return contents, proto.Unmarshal(others, message)
		}
		at += size
	}
	return nil, proto.Unmarshal(encoded, message)
}
