// Command version-guess prints the Kafka version that franz-go infers from the APIs of each broker.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"headwater/clients/kafka/steps"
)

func main() {
	admin := steps.Must(kadm.NewOptClient(kgo.SeedBrokers(os.Args[1])))
	defer admin.Close()
	for _, broker := range steps.Must(admin.ApiVersions(context.Background())) {
		fmt.Println(broker.VersionGuess())
	}
}
