// Package steps holds what the Go clients share: the words they are started with, and the lines they read and print.
package steps

import (
	"encoding/json"
	"errors"
	"io"
	"iter"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// RequestBytesMax leaves room for a record of 1 MiB.
const RequestBytesMax = 2 << 20

// CommitInterval is the pause between automatic commits.
const CommitInterval = 200 * time.Millisecond

// Record is a record as it comes in, and as it is shown.
type Record struct {
	Partition int32             `json:"partition"`
	Offset    int64             `json:"offset"`
	Timestamp int64             `json:"timestamp"`
	Key       string            `json:"key"`
	Value     *string           `json:"value"`
	Headers   map[string]string `json:"headers"`
}

// Time is when the record was made. Zero leaves that to the client.
func (record Record) Time() time.Time {
	if record.Timestamp == 0 {
		return time.Time{}
	}
	return time.UnixMilli(record.Timestamp)
}

// Stored says what became of a record that was sent.
type Stored struct {
	Key       string `json:"key"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Error     string `json:"error,omitempty"`
}

// Topic is what an admin client sees of a topic.
type Topic struct {
	Partitions      int    `json:"partitions"`
	MaxMessageBytes string `json:"max.message.bytes"`
	RetentionMs     string `json:"retention.ms"`
}

// Exists says whether a topic is listed.
type Exists struct {
	Exists bool `json:"exists"`
}

// Client does the steps of clients/kafka/README.md.
type Client interface {
	// Produce sends records as long as there are any, without waiting for the answers.
	Produce(topic, codec string, records iter.Seq[Record])
	Read(topic string, count int, since time.Time)
	Group(topic string, count int, group string)
	Follow(topic, group string)
	Admin(topic string)
}

// transactional is a Client that has a transactional producer.
type transactional interface {
	Transact(topic string) error
}

// Run does the step that the program was started for: BOOTSTRAP STEP TOPIC ...
func Run(connect func(bootstrap []string) Client) {
	log.SetFlags(0)
	client, step, topic, more := connect(strings.Split(os.Args[1], ",")), os.Args[2], os.Args[3], os.Args[4:]
	switch step {
	case "produce":
		client.Produce(topic, more[0], given)
	case "read":
		since := Must(strconv.ParseInt(more[1], 10, 64))
		client.Read(topic, Must(strconv.Atoi(more[0])), time.UnixMilli(since))
	case "group":
		client.Group(topic, Must(strconv.Atoi(more[0])), more[1])
	case "follow":
		client.Follow(topic, more[0])
	case "admin":
		client.Admin(topic)
	case "transact":
		if err := client.(transactional).Transact(topic); err != nil {
			Print(map[string]string{"error": err.Error()})
		}
	default:
		log.Fatalf("no such step: %s", step)
	}
}

// Check ends the program if something has failed.
func Check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Must returns a value, or ends the program if there is none.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// given reads records from standard input.
func given(yield func(Record) bool) {
	input := json.NewDecoder(os.Stdin)
	for {
		var record Record
		err := input.Decode(&record)
		if errors.Is(err, io.EOF) {
			return
		}
		Check(err)
		if !yield(record) {
			return
		}
	}
}

var output sync.Mutex

// Print prints a line of JSON.
func Print(line any) {
	output.Lock()
	defer output.Unlock()
	Check(json.NewEncoder(os.Stdout).Encode(line))
}

// Text is nil for nil, which a string would not be.
func Text(bytes []byte) *string {
	if bytes == nil {
		return nil
	}
	text := string(bytes)
	return &text
}

// Bytes is the opposite of Text.
func Bytes(text *string) []byte {
	if text == nil {
		return nil
	}
	return []byte(*text)
}
