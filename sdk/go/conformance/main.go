// The conformance suite's driver for the Go SDK. It prints one line for each event.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strconv"
	"time"

	"google.golang.org/genproto/googleapis/rpc/code"

	"headwater.dev/sdk/headwater"
)

const (
	sendInterval   = 20 * time.Millisecond
	outstandingMax = 500
)

var errUsage = errors.New("usage: driver produce[-in-rack] TOPIC PREFIX | (consume|each|manual) GROUP TOPIC | " +
	"slow GROUP TOPIC HANDLER_MS PROCESSING_MS | (flushers|mixed|idiom|burst) TOPIC COUNT | " +
	"read TOPIC offset PARTITION OFFSET | read TOPIC time UNIX_MS | topics NAME | " +
	"declare QUEUE TOPIC LOCK_MS | work QUEUE MAX_PROCESSING_MS | retire QUEUE")

func main() {
	if err := run(os.Args[1:]); err != nil {
		if _, isPrinted := errors.AsType[printedError](err); !isPrinted {
			printError(err)
		}
		log.Fatal(err)
	}
}

func run(args []string) (err error) {
	var config headwater.Config
	if os.Getenv("DEFAULT_TIMEOUTS") == "" {
		config.RequestTimeout = 5 * time.Second
	}
	client, err := headwater.NewClient(&config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, client.Close()) }()
	switch {
	case len(args) == 3 && args[0] == "produce":
		return produce(client, args[1], args[2], false)
	case len(args) == 3 && args[0] == "produce-in-rack":
		return produce(client, args[1], args[2], true)
	case len(args) == 3 && args[0] == "consume":
		return consume(client, args[1], args[2], 0, 20*time.Second)
	case len(args) == 5 && args[0] == "slow":
		return consume(client, args[1], args[2], milliseconds(args[3]), milliseconds(args[4]))
	case len(args) == 3 && args[0] == "each":
		return each(client, args[1], args[2])
	case len(args) == 3 && args[0] == "manual":
		return manual(client, args[1], args[2])
	case len(args) == 3 && args[0] == "flushers":
		return flushers(client, args[1], int(number(args[2])))
	case len(args) == 3 && args[0] == "mixed":
		return mixed(client, args[1], int(number(args[2])))
	case len(args) == 3 && args[0] == "idiom":
		return idiom(client, args[1], int(number(args[2])))
	case len(args) == 3 && args[0] == "burst":
		burst(client, args[1], int(number(args[2])))
		// Exit without closing the client, because Close would flush the queued records.
		os.Exit(0)
	case len(args) == 5 && args[0] == "read" && args[2] == "offset":
		options := headwater.ReadOptions{Partition: new(int32(number(args[3]))), Start: headwater.AtOffset(number(args[4]))}
		return read(client, args[1], options)
	case len(args) == 4 && args[0] == "read" && args[2] == "time":
		return read(client, args[1], headwater.ReadOptions{Start: headwater.AtTime(time.UnixMilli(number(args[3])))})
	case len(args) == 2 && args[0] == "topics":
		return topics(client, args[1])
	case len(args) == 4 && args[0] == "declare":
		return declare(client, args[1], args[2], milliseconds(args[3]))
	case len(args) == 3 && args[0] == "work":
		return work(client, args[1], milliseconds(args[2]))
	case len(args) == 2 && args[0] == "retire":
		return retire(client, args[1])
	}
	return errUsage
}

func produce(client *headwater.Client, topic, prefix string, inRack bool) (failure error) {
	sending, stop := untilEndOfInput()
	defer stop()
	producer := client.Producer(topic, &headwater.ProducerOptions{RackAware: inRack})
	// Two futures are outside the channel: the loop below waits for one, and the sending goroutine
	// holds one while the channel is full. So at most `outstandingMax` records are outstanding.
	futures := make(chan *headwater.Future, outstandingMax-2)
	go func() {
		defer close(futures)
		ticks := time.Tick(sendInterval)
		for n := 0; sending.Err() == nil; n++ {
			record := headwater.Record{Key: fmt.Appendf(nil, "k%d", n%32), Value: fmt.Appendf(nil, "%s-%d", prefix, n)}
			if inRack {
				record.Key = nil
			}
			futures <- producer.Send(context.Background(), record)
			<-ticks
		}
	}()
	n := 0
	for future := range futures {
		if stored, err := future.Wait(context.Background()); err == nil {
			fmt.Printf("ack %s-%d %d %d\n", prefix, n, stored.Partition, stored.Offset)
		} else if failure == nil {
			stop()
			printError(err)
			failure = printedError{err}
		}
		n++
	}
	return failure
}

func read(client *headwater.Client, topic string, options headwater.ReadOptions) error {
	for record, err := range client.Read(context.Background(), topic, &options) {
		if err != nil {
			return err
		}
		printRecord(record)
	}
	return nil
}

func topics(client *headwater.Client, name string) error {
	ctx := context.Background()
	topic, err := client.CreateTopic(ctx, name, &headwater.TopicOptions{Partitions: 2})
	if err != nil {
		return err
	}
	fmt.Println("created", topic.Partitions)
	if topic, err = client.AddPartitions(ctx, name, 3); err != nil {
		return err
	}
	fmt.Println("grown", topic.Partitions)
	if topic, err = client.GetTopic(ctx, name); err != nil {
		return err
	}
	fmt.Println("found", topic.Partitions)
	listed, err := client.ListTopics(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(listed, func(other *headwater.Topic) bool { return other.Name == topic.Name }) {
		return fmt.Errorf("the list lacks %s", topic.Name)
	}
	fmt.Println("listed")
	if err := client.DeleteTopic(ctx, name); err != nil {
		return err
	}
	fmt.Println("deleted")
	return nil
}

func untilEndOfInput() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		if _, err := io.Copy(io.Discard, os.Stdin); err != nil {
			log.Print(err)
		}
	}()
	return ctx, cancel
}

func number(argument string) int64 {
	parsed, err := strconv.ParseInt(argument, 10, 64)
	if err != nil {
		log.Fatal(errors.Join(err, errUsage))
	}
	return parsed
}

func printRecord(record headwater.Record) {
	fmt.Printf("record %s %d %d\n", record.Value, record.Partition, record.Offset)
}

// printedError marks a failure whose line is already on stdout.
type printedError struct{ error }

func printError(err error) {
	fmt.Println("error", errorName(err))
}

func errorName(err error) string {
	if errors.Is(err, errHandler) {
		return "HANDLER"
	}
	if failure, ok := errors.AsType[*headwater.Error](err); ok {
		return cmp.Or(failure.Reason, code.Code(failure.Code).String())
	}
	return code.Code_UNKNOWN.String()
}

func milliseconds(argument string) time.Duration {
	return time.Duration(number(argument)) * time.Millisecond
}
