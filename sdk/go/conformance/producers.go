package main

import (
	"context"
	"fmt"
	"strconv"
	"sync"

	"headwater.dev/sdk/headwater"
)

const oversizedBytes = 2_000_000

func flushers(client *headwater.Client, topic string, count int) error {
	producer := client.Producer(topic, nil)
	var callers sync.WaitGroup
	for n := range count {
		callers.Go(func() {
			// Like a web handler, each caller has a context of its own.
			ctx, cancel := context.WithCancel(context.Background())
			defer cancel()
			record := numbered("flush", n)
			if n%10 == 0 {
				record.Value = append(record.Value, make([]byte, oversizedBytes-len(record.Value))...)
			}
			producer.Send(ctx, record)
			if producer.Flush(ctx) == nil {
				fmt.Println("flushed", n)
			} else {
				fmt.Println("failed", n)
			}
		})
	}
	callers.Wait()
	return nil
}

func mixed(client *headwater.Client, topic string, count int) error {
	ctx := context.Background()
	producer := client.Producer(topic, nil)
	var futures []*headwater.Future
	for n := range count {
		record := numbered("mixed", n)
		if n == count/2 {
			record.Key = nil
		}
		futures = append(futures, producer.Send(ctx, record))
	}
	for n, future := range futures {
		printResult(fmt.Sprintf("mixed-%d", n), future)
	}
	// The failures are printed already. This flush marks them as reported, so that Client.Close
	// does not return them again.
	_ = producer.Flush(ctx)
	return nil
}

func idiom(client *headwater.Client, topic string, count int) error {
	for n := range count {
		client.Producer(topic, nil).Send(context.Background(), headwater.Record{Key: []byte("k"), Value: []byte(strconv.Itoa(n))})
	}
	return nil
}

func burst(client *headwater.Client, topic string, count int) {
	input, stop := untilEndOfInput()
	defer stop()
	producer := client.Producer(topic, nil)
	for n := range count {
		keyless := headwater.Record{Value: fmt.Appendf(nil, "keyless-%d", n)}
		for _, record := range []headwater.Record{numbered("keyed", n), keyless} {
			go printResult(string(record.Value), producer.Send(input, record))
		}
	}
	<-input.Done()
}

func numbered(prefix string, n int) headwater.Record {
	return headwater.Record{Key: fmt.Appendf(nil, "k%d", n), Value: fmt.Appendf(nil, "%s-%d", prefix, n)}
}

func printResult(value string, future *headwater.Future) {
	if stored, err := future.Wait(context.Background()); err == nil {
		fmt.Println("ack", value, stored.Partition, stored.Offset)
	} else {
		fmt.Println("failed", value, errorName(err))
	}
}
