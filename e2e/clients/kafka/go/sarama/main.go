// Command sarama runs the steps of e2e/clients/kafka/README.md with IBM/sarama. It must also build with sarama 1.38.
package main

import (
	"context"
	"iter"
	"log"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"headwater/clients/kafka/steps"
)

type client struct {
	bootstrap []string
	config    *sarama.Config
}

func main() {
	steps.Run(func(bootstrap []string) steps.Client {
		// A rejected login is otherwise reported only after all retries.
		sarama.Logger = log.Default()
		config := sarama.NewConfig()
		config.Version = sarama.MaxVersion
		config.Consumer.Offsets.Initial = sarama.OffsetOldest
		config.Consumer.Offsets.AutoCommit.Enable = false
		// Without a retention, sarama 1.38 sends OffsetCommit v1, which Kafka 4 has removed.
		config.Consumer.Offsets.Retention = 7 * 24 * time.Hour
		if steps.ReadsCommitted {
			config.Consumer.IsolationLevel = sarama.ReadCommitted
		}
		steps.ApplyTimeouts(map[string]func(time.Duration){
			"Net.DialTimeout":  steps.Into(&config.Net.DialTimeout),
			"Net.ReadTimeout":  steps.Into(&config.Net.ReadTimeout),
			"Producer.Timeout": steps.Into(&config.Producer.Timeout),
		})
		configureLogin(config, steps.ReadLogin())
		return client{bootstrap, config}
	})
}

func (c client) Produce(topic, codec string, records iter.Seq[steps.Record]) {
	config := c.config
	steps.Check(config.Producer.Compression.UnmarshalText([]byte(codec)))
	config.Producer.MaxMessageBytes = steps.RequestBytesMax
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	// sarama 1.38 regroups records when it retries, so that Kafka too rejects their sequence numbers.
	config.Producer.Idempotent = sarama.MaxVersion != sarama.V3_3_1_0
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	// By default, retries stop after less than a second.
	config.Producer.Retry.Max = 100
	config.Metadata.Retry.Max = 100
	producer := steps.Must(sarama.NewAsyncProducer(c.bootstrap, config))
	var pending sync.WaitGroup
	go func() {
		for result := range producer.Successes() {
			steps.Print(steps.ProduceResult{Key: result.Metadata.(string), Partition: result.Partition, Offset: result.Offset})
			pending.Done()
		}
	}()
	go func() {
		for failure := range producer.Errors() {
			steps.Print(steps.ProduceResult{Key: failure.Msg.Metadata.(string), Error: failure.Err.Error()})
			pending.Done()
		}
	}()
	for input := range records {
		pending.Add(1)
		producer.Input() <- message(topic, input)
	}
	// Closing earlier would stop the retries of failed records.
	pending.Wait()
	steps.Check(producer.Close())
}

func message(topic string, input steps.Record) *sarama.ProducerMessage {
	message := &sarama.ProducerMessage{
		Topic:     topic,
		Partition: input.Partition,
		Timestamp: input.Time(),
		Key:       sarama.StringEncoder(input.Key),
		Metadata:  input.Key,
	}
	// Without an encoder the value is null.
	if input.Value != nil {
		message.Value = sarama.StringEncoder(*input.Value)
	}
	for name, value := range input.Headers {
		message.Headers = append(message.Headers, sarama.RecordHeader{Key: []byte(name), Value: []byte(value)})
	}
	return message
}

type transactions struct {
	producer      sarama.SyncProducer
	topic, source string
}

func (c client) Transact(topic, source string) steps.Transactions {
	config := c.config
	config.Producer.Transaction.ID = topic
	config.Producer.Return.Successes = true
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	return transactions{steps.Must(sarama.NewSyncProducer(c.bootstrap, config)), topic, source}
}

func (t transactions) Begin() error { return t.producer.BeginTxn() }

func (t transactions) Send(key string) error {
	text := sarama.StringEncoder(key)
	_, _, err := t.producer.SendMessage(&sarama.ProducerMessage{Topic: t.topic, Key: text, Value: text})
	return err
}

func (t transactions) AddOffset(offset int64) error {
	offsets := map[string][]*sarama.PartitionOffsetMetadata{t.source: {{Offset: offset}}}
	return t.producer.AddOffsetsToTxn(offsets, t.source)
}

func (t transactions) End(commits bool) error {
	if commits {
		return t.producer.CommitTxn()
	}
	return t.producer.AbortTxn()
}

func (c client) Read(topic string, count int, since time.Time) {
	kafka := steps.Must(sarama.NewClient(c.bootstrap, c.config))
	consumer := steps.Must(sarama.NewConsumerFromClient(kafka))
	messages := make(chan *sarama.ConsumerMessage)
	for _, partition := range steps.Must(consumer.Partitions(topic)) {
		offset := steps.Must(kafka.GetOffset(topic, partition, since.UnixMilli()))
		reader := steps.Must(consumer.ConsumePartition(topic, partition, offset))
		go func() {
			for message := range reader.Messages() {
				messages <- message
			}
		}()
	}
	for range count {
		printRecord(<-messages)
	}
}

func (c client) Group(topic string, count int, group string) {
	consumer := steps.Must(sarama.NewConsumerGroup(c.bootstrap, group, c.config))
	ctx, leave := context.WithCancel(context.Background())
	handler := &member{leave: leave}
	handler.remaining.Store(int64(count))
	// Consume returns at every rebalance.
	for ctx.Err() == nil {
		steps.Check(consumer.Consume(ctx, []string{topic}, handler))
	}
	steps.Check(consumer.Close())
}

func (c client) Follow(topic, group string) {
	c.config.Consumer.Offsets.AutoCommit.Enable = true
	c.config.Consumer.Offsets.AutoCommit.Interval = steps.CommitInterval
	consumer := steps.Must(sarama.NewConsumerGroup(c.bootstrap, group, c.config))
	for {
		if err := consumer.Consume(context.Background(), []string{topic}, follower{}); err != nil {
			log.Print(err)
		}
	}
}

// follower marks each record for the next automatic commit.
type follower struct{}

func (follower) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (follower) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (follower) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		printRecord(message)
		session.MarkMessage(message, "")
	}
	return nil
}

// member leaves the group after it has read the requested number of records.
type member struct {
	remaining atomic.Int64
	leave     context.CancelFunc
}

func (*member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

// ConsumeClaim reads one partition. It runs concurrently for all assigned partitions.
func (m *member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		remaining := m.remaining.Add(-1)
		if remaining < 0 {
			break
		}
		printRecord(message)
		session.MarkMessage(message, "")
		session.Commit()
		if remaining == 0 {
			m.leave()
		}
	}
	return nil
}

func printRecord(message *sarama.ConsumerMessage) {
	line := steps.Record{
		Partition: message.Partition,
		Offset:    message.Offset,
		Timestamp: message.Timestamp.UnixMilli(),
		Key:       string(message.Key),
		Value:     steps.Text(message.Value),
		Headers:   map[string]string{},
	}
	for _, header := range message.Headers {
		line.Headers[string(header.Key)] = string(header.Value)
	}
	steps.Print(line)
}

func (c client) Admin(topic string) {
	admin := steps.Must(sarama.NewClusterAdmin(c.bootstrap, c.config))
	bytes, hour := "2000000", "3600000"
	steps.Check(admin.CreateTopic(topic, &sarama.TopicDetail{
		NumPartitions:     2,
		ReplicationFactor: 1,
		ConfigEntries:     map[string]*string{"max.message.bytes": &bytes},
	}, false))
	printTopic(admin, topic)
	set := map[string]sarama.IncrementalAlterConfigsEntry{
		"retention.ms": {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &hour},
	}
	steps.Check(admin.IncrementalAlterConfig(sarama.TopicResource, topic, set, false))
	steps.Check(admin.CreatePartitions(topic, 4, nil, false))
	printTopic(admin, topic)
	steps.Check(admin.DeleteTopic(topic))
	_, exists := steps.Must(admin.ListTopics())[topic]
	steps.Print(steps.Exists{Exists: exists})
}

func printTopic(admin sarama.ClusterAdmin, topic string) {
	topics := steps.Must(admin.DescribeTopics([]string{topic}))
	//lint:ignore SA1019 sarama 1.38 lacks its successor.
	configs := steps.Must(admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic}))
	values := map[string]string{}
	for _, config := range configs {
		values[config.Name] = config.Value
	}
	steps.Print(steps.Topic{
		Partitions:      len(topics[0].Partitions),
		MaxMessageBytes: values["max.message.bytes"],
		RetentionMs:     values["retention.ms"],
	})
}
