// Command kafka-go runs the steps of e2e/clients/kafka/README.md with segmentio/kafka-go.
package main

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"log"
	"slices"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl/plain"
	"github.com/segmentio/kafka-go/sasl/scram"

	"headwater/clients/kafka/steps"
)

type client struct {
	bootstrap []string
	dialer    *kafka.Dialer
}

func main() {
	login, dialer := steps.ReadLogin(), *kafka.DefaultDialer
	dialer.TLS = login.TLS
	switch login.Mechanism {
	case "SCRAM-SHA-256":
		dialer.SASLMechanism = steps.Must(scram.Mechanism(scram.SHA256, login.User, login.Secret))
	case "SCRAM-SHA-512":
		dialer.SASLMechanism = steps.Must(scram.Mechanism(scram.SHA512, login.User, login.Secret))
	case "PLAIN":
		dialer.SASLMechanism = plain.Mechanism{Username: login.User, Password: login.Secret}
	}
	steps.Run(func(bootstrap []string) steps.Client { return client{bootstrap, &dialer} })
}

func (c client) transport() *kafka.Transport {
	return &kafka.Transport{TLS: c.dialer.TLS, SASL: c.dialer.SASLMechanism}
}

func (c client) Produce(topic, codec string, records iter.Seq[steps.Record]) {
	transport := c.transport()
	writer := &kafka.Writer{
		Addr:      kafka.TCP(c.bootstrap...),
		Transport: transport,
		Topic:     topic,
		Balancer: kafka.BalancerFunc(func(message kafka.Message, _ ...int) int {
			return message.WriterData.(int)
		}),
		RequiredAcks: kafka.RequireAll,
		BatchBytes:   steps.RequestBytesMax,
		BatchTimeout: 10 * time.Millisecond,
		// By default, retries stop after about eight seconds.
		MaxAttempts: 100,
		Async:       true,
		Completion:  printResults,
	}
	steps.ApplyTimeouts(map[string]func(time.Duration){
		"Transport.DialTimeout": steps.Into(&transport.DialTimeout),
		"Transport.MetadataTTL": steps.Into(&transport.MetadataTTL),
		"Writer.WriteTimeout":   steps.Into(&writer.WriteTimeout),
	})
	steps.Check(writer.Compression.UnmarshalText([]byte(codec)))
	for input := range records {
		message := kafka.Message{
			Time:       input.Time(),
			Key:        []byte(input.Key),
			Value:      steps.Bytes(input.Value),
			WriterData: int(input.Partition),
		}
		for name, value := range input.Headers {
			message.Headers = append(message.Headers, kafka.Header{Key: name, Value: []byte(value)})
		}
		steps.Check(writer.WriteMessages(context.Background(), message))
	}
	steps.Check(writer.Close())
}

func printResults(messages []kafka.Message, err error) {
	for _, message := range messages {
		result := steps.ProduceResult{Key: string(message.Key), Partition: int32(message.Partition), Offset: message.Offset}
		if err != nil {
			result.Error = err.Error()
		}
		steps.Print(result)
	}
}

func (c client) reader(topic string, config kafka.ReaderConfig) *kafka.Reader {
	config.Brokers, config.Dialer, config.Topic = c.bootstrap, c.dialer, topic
	// Close waits for the pending fetch, by default for ten seconds.
	config.MaxWait = time.Second
	steps.ApplyTimeouts(map[string]func(time.Duration){
		"Dialer.Timeout":       steps.Into(&config.Dialer.Timeout),
		"ReaderConfig.MaxWait": steps.Into(&config.MaxWait),
	})
	config.ErrorLogger = log.Default()
	if steps.ReadsCommitted {
		config.IsolationLevel = kafka.ReadCommitted
	}
	return kafka.NewReader(config)
}

func (c client) Read(topic string, count int, since time.Time) {
	ctx, messages := context.Background(), make(chan kafka.Message)
	for _, partition := range steps.Must(c.dialer.LookupPartitions(ctx, "tcp", c.bootstrap[0], topic)) {
		reader := c.reader(topic, kafka.ReaderConfig{Partition: partition.ID})
		steps.Check(reader.SetOffsetAt(ctx, since))
		go func() {
			for {
				if message := steps.Must(reader.FetchMessage(ctx)); !isMarker(message) {
					messages <- message
				}
			}
		}()
	}
	for range count {
		printRecord(<-messages)
	}
}

// isMarker recognises a transaction marker by its key and value. kafka-go delivers markers as
// ordinary messages, even when it reads from Apache Kafka.
func isMarker(message kafka.Message) bool {
	return bytes.HasPrefix(message.Key, []byte{0, 0, 0}) && len(message.Value) == 6
}

func (c client) Group(topic string, count int, group string) {
	ctx, reader := context.Background(), c.reader(topic, kafka.ReaderConfig{GroupID: group})
	var read []kafka.Message
	for range count {
		message := steps.Must(reader.FetchMessage(ctx))
		printRecord(message)
		read = append(read, message)
	}
	steps.Check(reader.CommitMessages(ctx, read...))
	steps.Check(reader.Close())
}

func (c client) Follow(topic, group string) {
	reader := c.reader(topic, kafka.ReaderConfig{GroupID: group, CommitInterval: steps.CommitInterval})
	for {
		if message, err := reader.ReadMessage(context.Background()); err != nil {
			log.Print(err)
		} else {
			printRecord(message)
		}
	}
}

func printRecord(message kafka.Message) {
	line := steps.Record{
		Partition: int32(message.Partition),
		Offset:    message.Offset,
		Timestamp: message.Time.UnixMilli(),
		Key:       string(message.Key),
		Value:     steps.Text(message.Value),
		Headers:   map[string]string{},
	}
	for _, header := range message.Headers {
		line.Headers[header.Key] = string(header.Value)
	}
	steps.Print(line)
}

// admin returns a client with an empty metadata cache.
func (c client) admin() *kafka.Client {
	return &kafka.Client{Addr: kafka.TCP(c.bootstrap...), Transport: c.transport(), Timeout: time.Minute}
}

func (c client) Admin(topic string) {
	admin, ctx := c.admin(), context.Background()
	created := steps.Must(admin.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{{
		Topic:             topic,
		NumPartitions:     2,
		ReplicationFactor: 1,
		ConfigEntries:     []kafka.ConfigEntry{{ConfigName: "max.message.bytes", ConfigValue: "2000000"}},
	}}}))
	steps.Check(created.Errors[topic])
	c.printTopic(ctx, topic)
	altered := steps.Must(admin.IncrementalAlterConfigs(ctx, &kafka.IncrementalAlterConfigsRequest{
		Resources: []kafka.IncrementalAlterConfigsRequestResource{{
			ResourceType: kafka.ResourceTypeTopic,
			ResourceName: topic,
			Configs:      []kafka.IncrementalAlterConfigsRequestConfig{{Name: "retention.ms", Value: "3600000"}},
		}},
	}))
	grown := steps.Must(admin.CreatePartitions(ctx, &kafka.CreatePartitionsRequest{
		Topics: []kafka.TopicPartitionsConfig{{Name: topic, Count: 4}},
	}))
	steps.Check(errors.Join(altered.Resources[0].Error, grown.Errors[topic]))
	c.printTopic(ctx, topic)
	deleted := steps.Must(admin.DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: []string{topic}}))
	steps.Check(deleted.Errors[topic])
	topics := steps.Must(c.admin().Metadata(ctx, &kafka.MetadataRequest{})).Topics
	steps.Print(steps.Exists{Exists: slices.ContainsFunc(topics, func(it kafka.Topic) bool { return it.Name == topic })})
}

func (c client) printTopic(ctx context.Context, topic string) {
	admin := c.admin()
	metadata := steps.Must(admin.Metadata(ctx, &kafka.MetadataRequest{Topics: []string{topic}}))
	described := steps.Must(admin.DescribeConfigs(ctx, &kafka.DescribeConfigsRequest{
		Resources: []kafka.DescribeConfigRequestResource{{ResourceType: kafka.ResourceTypeTopic, ResourceName: topic}},
	}))
	values := map[string]string{}
	for _, config := range described.Resources[0].ConfigEntries {
		values[config.ConfigName] = config.ConfigValue
	}
	steps.Print(steps.Topic{
		Partitions:      len(metadata.Topics[0].Partitions),
		MaxMessageBytes: values["max.message.bytes"],
		RetentionMs:     values["retention.ms"],
	})
}
