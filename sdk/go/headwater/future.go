package headwater

import "context"

// RecordMetadata is the location of a stored record.
type RecordMetadata struct {
	Partition int32
	Offset    int64
}

// Future is the result of [Producer.Send].
type Future struct {
	done     chan struct{}
	metadata RecordMetadata
	err      error
}

// Done is closed once the record is stored or has failed.
func (f *Future) Done() <-chan struct{} {
	return f.done
}

// Wait returns the record's location or its failure. Ending ctx stops the wait, but not the delivery.
func (f *Future) Wait(ctx context.Context) (RecordMetadata, error) {
	select {
	case <-f.done:
	case <-ctx.Done():
	}
	// A result takes precedence over the context's error.
	select {
	case <-f.done:
		return f.metadata, f.err
	default:
		return RecordMetadata{}, ctx.Err()
	}
}

func (f *Future) complete(metadata RecordMetadata, err error) {
	f.metadata, f.err = metadata, err
	close(f.done)
}
