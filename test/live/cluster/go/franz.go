package main

import (
	"context"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func franz(options ...kgo.Opt) *kgo.Client {
	dialer := net.Dialer{LocalAddr: localAddr(), Timeout: 10 * time.Second}
	return must(kgo.NewClient(append(options,
		kgo.SeedBrokers(seeds()...), kgo.ClientID(*id), kgo.Dialer(dialer.DialContext), kgo.DefaultProduceTopic(*topic),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))...))
}

func franzProducer(ctx context.Context) {
	client := franz()
	defer client.Close()
	for ; ctx.Err() == nil; pause() {
		client.Produce(ctx, kgo.SliceRecord(value()), func(_ *kgo.Record, err error) { report("produced", err) })
	}
}

// Aborts every seventh transaction. After SIGUSR1 it leaves the next one open.
func franzTransactions(ctx context.Context) {
	client := franz(kgo.TransactionalID(*id), kgo.TransactionTimeout(10*time.Minute))
	defer client.Close()
	hang := make(chan os.Signal, 1)
	signal.Notify(hang, syscall.SIGUSR1)
	for n := 1; ctx.Err() == nil; n++ {
		check(client.BeginTransaction())
		for range 3 {
			report("produced", client.ProduceSync(ctx, kgo.SliceRecord(value())).FirstErr())
		}
		switch {
		case len(hang) > 0:
			report("left a transaction open", nil)
			<-ctx.Done()
		case n%7 == 0:
			report("aborted", client.EndTransaction(ctx, kgo.TryAbort))
		default:
			report("committed", client.EndTransaction(ctx, kgo.TryCommit))
		}
		pause()
	}
}

func franzConsumer(ctx context.Context) {
	options := []kgo.Opt{kgo.ConsumerGroup(*id), kgo.ConsumeTopics(*topic), kgo.FetchIsolationLevel(kgo.ReadCommitted())}
	if *kip848 {
		options = append(options, kgo.ServerSideBalancer())
	}
	client := franz(options...)
	defer client.Close()
	for fetches := client.PollRecords(ctx, 1); ctx.Err() == nil; fetches = client.PollRecords(ctx, 1) {
		report("consumed", fetches.Err())
		pause()
	}
}
