package main

import (
	"context"
	"time"

	"github.com/IBM/sarama"
)

func saramaConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.ClientID = *id
	config.Version = sarama.V3_6_0_0
	config.Net.LocalAddr = localAddr()
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Partitioner = sarama.NewRoundRobinPartitioner
	config.Producer.Retry.Max = 30
	config.Producer.Return.Successes = true
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	return config
}

func saramaProducer(ctx context.Context) {
	producer := must(sarama.NewSyncProducer(seeds(), saramaConfig()))
	defer producer.Close()
	for ; ctx.Err() == nil; pause() {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: *topic, Value: sarama.ByteEncoder(value())})
		report("produced", err)
	}
}

func saramaConsumer(ctx context.Context) {
	group := must(sarama.NewConsumerGroup(seeds(), *id, saramaConfig()))
	defer group.Close()
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{*topic}, handler{}); err != nil {
			report("", err)
			time.Sleep(time.Second)
		}
	}
}

type handler struct{}

func (handler) Setup(sarama.ConsumerGroupSession) error   { report("joined", nil); return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		if session.Context().Err() != nil {
			break
		}
		pause()
		session.MarkMessage(message, "")
		report("consumed", nil)
	}
	return nil
}
