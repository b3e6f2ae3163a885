// Command sarama-1.28 runs the step `read` of e2e/clients/kafka/README.md. This version of sarama
// decodes every control record as a transaction marker, and does not advance past empty batches.
package main

import (
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/Shopify/sarama"

	"headwater/clients/kafka/steps"
)

func main() {
	if len(os.Args) != 6 || os.Args[2] != "read" {
		log.Fatal("usage: BOOTSTRAP read TOPIC COUNT SINCE")
	}
	topic, count, since := os.Args[3], steps.Must(strconv.Atoi(os.Args[4])), steps.Must(strconv.ParseInt(os.Args[5], 10, 64))
	sarama.Logger = log.Default()
	config := sarama.NewConfig()
	config.Version = sarama.V2_6_0_0
	if steps.ReadsCommitted {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	kafka := steps.Must(sarama.NewClient(strings.Split(os.Args[1], ","), config))
	consumer := steps.Must(sarama.NewConsumerFromClient(kafka))
	messages := make(chan *sarama.ConsumerMessage)
	for _, partition := range steps.Must(consumer.Partitions(topic)) {
		offset := steps.Must(kafka.GetOffset(topic, partition, since))
		reader := steps.Must(consumer.ConsumePartition(topic, partition, offset))
		go func() {
			for message := range reader.Messages() {
				messages <- message
			}
		}()
	}
	for range count {
		message, headers := <-messages, map[string]string{}
		for _, header := range message.Headers {
			headers[string(header.Key)] = string(header.Value)
		}
		steps.Print(steps.Record{
			Partition: message.Partition,
			Offset:    message.Offset,
			Timestamp: message.Timestamp.UnixMilli(),
			Key:       string(message.Key),
			Value:     steps.Text(message.Value),
			Headers:   headers,
		})
	}
}
