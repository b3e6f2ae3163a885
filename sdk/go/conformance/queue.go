package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"headwater.dev/sdk/headwater"
)

const concurrency = 16

func declare(client *headwater.Client, queue, topic string, lockDuration time.Duration) error {
	_, err := client.DeclareQueue(context.Background(), queue, []string{topic}, &headwater.QueueOptions{
		LockDuration:  lockDuration,
		DeliveryLimit: 2,
		Settings:      &headwater.QueueSettings{BackoffMs: new(int32(0))},
	})
	return err
}

func work(client *headwater.Client, queue string, maxProcessingTime time.Duration) error {
	input, stop := untilEndOfInput()
	defer stop()
	worker := client.Worker(queue, &headwater.WorkerOptions{Concurrency: concurrency, MaxProcessingTime: maxProcessingTime})
	err := worker.Run(input, func(ctx context.Context, job *headwater.Delivery) error {
		value := string(job.Value)
		fmt.Println("started", value, job.DeliveryCount)
		switch value {
		case "return":
			return nil
		case "wait":
			time.Sleep(500 * time.Millisecond)
			return nil
		case "crash":
			time.Sleep(200 * time.Millisecond)
			os.Exit(3)
		case "fail":
			return errors.New("out of tea")
		case "reject":
			return job.Reject(ctx, "not an order")
		case "delay":
			return job.Release(ctx, "", time.Hour)
		case "hold":
			<-input.Done()
		}
		// The SDK cancels `ctx` when the job's lock is lost. Ignore that cancellation, so that the
		// printed result is the broker's response.
		err := job.Accept(context.WithoutCancel(ctx))
		if err == nil {
			fmt.Println("accepted", value)
		} else if errors.Is(err, headwater.ErrLockLost) {
			fmt.Println("lost", value)
		}
		return err
	})
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

func retire(client *headwater.Client, name string) error {
	ctx := context.Background()
	result, err := client.Redrive(ctx, name, nil)
	if err != nil {
		return err
	}
	fmt.Println("redriven", result.Redriven)
	queue, err := client.GetQueue(ctx, name)
	if err != nil {
		return err
	}
	fmt.Println("backlog", queue.GetBacklog())
	listed, err := client.ListQueues(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(listed, func(other *headwater.Queue) bool { return other.Name == queue.Name }) {
		fmt.Println("listed")
	}
	if err := client.DeleteQueue(ctx, name); err != nil {
		return err
	}
	fmt.Println("deleted")
	return nil
}
