// Ships each record of the topic "orders" as a job of the queue "shipping".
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

func run(ctx context.Context, client *headwater.Client) error {
	if _, err := client.DeclareQueue(ctx, "shipping", []string{"orders"}, nil); err != nil {
		return err
	}
	worker := client.Worker("shipping", &headwater.WorkerOptions{Concurrency: 8})
	return worker.Run(ctx, func(ctx context.Context, job *headwater.Delivery) error {
		if len(job.Value) == 0 {
			return job.Reject(ctx, "the order is empty")
		}
		_, err := fmt.Printf("shipped %s\n", job.Value)
		return err
	})
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	client, err := headwater.NewClient(nil)
	if err != nil {
		log.Fatal(err)
	}
	if err = run(ctx, client); errors.Is(err, context.Canceled) {
		err = nil // A signal has ended ctx.
	}
	// Close is not deferred, because log.Fatal skips deferred calls.
	if err := errors.Join(err, client.Close()); err != nil {
		log.Fatal(err)
	}
}
