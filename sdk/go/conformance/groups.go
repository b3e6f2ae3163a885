package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"headwater.dev/sdk/headwater"
)

var errHandler = errors.New("the handler has failed")

// consume reads batches as a member of a group, until the standard input ends.
func consume(client *headwater.Client, name, topic string, handlerTime, processingTimeout time.Duration) error {
	ctx, stop := untilEndOfInput()
	defer stop()
	group := client.Group(name, []string{topic}, &headwater.GroupOptions{ProcessingTimeout: processingTimeout})
	for batch, err := range group.Batches(ctx) {
		if err != nil && !errors.Is(err, context.Canceled) {
			return err
		}
		for _, record := range batch {
			time.Sleep(handlerTime)
			printRecord(record)
		}
	}
	return group.Close()
}

func each(client *headwater.Client, name, topic string) error {
	ctx, stop := untilEndOfInput()
	defer stop()
	err := client.Group(name, []string{topic}, nil).Each(ctx, func(record headwater.Record) error {
		if string(record.Value) == "fail" || record.TopicName != topic {
			return errHandler
		}
		printRecord(record)
		return nil
	})
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

func manual(client *headwater.Client, name, topic string) error {
	ctx, stop := untilEndOfInput()
	defer stop()
	hooks := &headwater.GroupHooks{
		OnAssign: func(_ context.Context, partitions []headwater.TopicPartition) error {
			return printPartitions("assigned", partitions)
		},
		OnRevoke: func(_ context.Context, partitions []headwater.TopicPartition, _ bool) error {
			return printPartitions("revoked", partitions)
		},
	}
	group := client.Group(name, []string{topic}, &headwater.GroupOptions{DisableAutoCommit: true, Hooks: hooks})
	for batch, err := range group.Batches(ctx) {
		if err != nil && !errors.Is(err, context.Canceled) {
			return err
		}
		for _, record := range batch {
			printRecord(record)
			if !bytes.HasPrefix(record.Value, []byte("commit")) {
				continue
			}
			if err := group.Commit(context.Background(), record); err != nil {
				return err
			}
			fmt.Printf("committed %s\n", record.Value)
		}
	}
	return group.Close()
}

func printPartitions(event string, partitions []headwater.TopicPartition) error {
	for _, partition := range partitions {
		if _, err := fmt.Println(event, partition.Partition); err != nil {
			return err
		}
	}
	return nil
}
