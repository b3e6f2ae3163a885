// Sends an order through Headwater's gRPC API, and reads the orders as a consumer group.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/google/uuid"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	v1 "headwater.dev/sdk/gen/headwater/v1"
)

// With this policy, gRPC retries a failed call with the identical request. Each request carries the
// cursor from the previous response, so a retry neither duplicates nor skips a record.
const retries = `{"methodConfig": [{"name": [{}], "timeout": "60s", "waitForReady": true, "retryPolicy": {
	"maxAttempts": 5, "initialBackoff": "0.5s", "maxBackoff": "4s", "backoffMultiplier": 2,
	"retryableStatusCodes": ["UNAVAILABLE"]}}]}`

func main() {
	ctx, address := context.Background(), append(os.Args, "localhost:7650")[1]
	plaintext := grpc.WithTransportCredentials(insecure.NewCredentials())
	conn := must(grpc.NewClient(address, plaintext, grpc.WithDefaultServiceConfig(retries)))
	defer conn.Close()

	producer := v1.NewProducerServiceClient(conn)
	cursor := must(producer.ProduceRecords(ctx, &v1.ProduceRecordsRequest{Topic: "orders"})).Cursor
	order := fmt.Appendf(nil, `{"id":"%s","customer":"alice","product":"tea","quantity":1}`, uuid.New())
	records := []*v1.Record{{Key: []byte("alice"), Value: order}}
	must(producer.ProduceRecords(ctx, &v1.ProduceRecordsRequest{Topic: "orders", Cursor: cursor, Records: records}))

	consumer := v1.NewConsumerServiceClient(conn)
	poll := &v1.PollRequest{Group: "example-go", Topics: []string{"orders"}, MemberId: uuid.NewString(), MaxWaitMs: new(int32(1000))}
	for previous := ""; !poll.Leave; {
		response := must(consumer.Poll(ctx, poll))
		for _, partition := range response.Partitions {
			for _, record := range partition.Records {
				fmt.Printf("%d %d %s\n", partition.Partition, record.Offset, record.Value)
			}
		}
		// The next poll sends the cursor back, which commits these records. The loop ends at an
		// empty response, unless the assignment has changed: a new assignment can end a poll early.
		assignment := fmt.Sprint(response.Assignment)
		poll.Cursor, poll.Leave, previous = response.Cursor, len(response.Partitions) == 0 && assignment == previous, assignment
	}
	must(consumer.Poll(ctx, poll))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
