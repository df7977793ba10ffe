// Kafka clients for the cluster recordings. Each prints a line for every event ("produced", "consumed", "error: ...") until SIGTERM.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

var (
	brokers = flag.String("brokers", "", "bootstrap servers, separated by commas")
	host    = flag.String("host", "", "local address")
	id      = flag.String("id", "", "client id, and group id of a consumer")
	topic   = flag.String("topic", "", "topic")
	everyMs = flag.Int("every", 0, "milliseconds between produced records, or spent on each consumed one")
	size    = flag.Int("size", 100, "bytes of a record's value")
	kip848  = flag.Bool("kip848", false, "use the consumer group protocol of KIP-848")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	map[string]func(context.Context){
		"admin":              admin,
		"franz-producer":     franzProducer,
		"franz-transactions": franzTransactions,
		"franz-consumer":     franzConsumer,
		"sarama-producer":    saramaProducer,
		"sarama-consumer":    saramaConsumer,
	}[flag.Arg(0)](ctx)
}

func seeds() []string { return strings.Split(*brokers, ",") }

func localAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(*host)} }

func value() []byte { return []byte(strings.Repeat("x", *size)) }

func pause() { time.Sleep(time.Duration(*everyMs) * time.Millisecond) }

func report(event string, err error) {
	if err != nil {
		event = "error: " + err.Error()
	}
	fmt.Println(event)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](result T, err error) T {
	check(err)
	return result
}
