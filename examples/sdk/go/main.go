// Produces a record to the topic "orders", then prints the topic's records as the group "billing".
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	"headwater.dev/sdk/headwater"
)

func run(ctx context.Context) (err error) {
	client, err := headwater.NewClient(nil)
	if err != nil {
		return err
	}
	defer func() {
		if errors.Is(err, context.Canceled) {
			err = nil // A signal has ended ctx.
		}
		err = errors.Join(err, client.Close())
	}()

	order := headwater.Record{Key: []byte("alice"), Value: []byte("tea")}
	if _, err := client.Producer("orders", nil).Send(ctx, order).Wait(ctx); err != nil {
		return err
	}

	return client.Group("billing", []string{"orders"}, nil).Each(ctx, func(record headwater.Record) error {
		_, err := fmt.Printf("%s %d %d %s %s\n", record.TopicName, record.Partition, record.Offset, record.Key, record.Value)
		return err
	})
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		log.Fatal(err) // This skips deferred calls, so run has closed the client.
	}
}
