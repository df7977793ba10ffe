package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// Runs the operation that the arguments name, on -topic.
func admin(ctx context.Context) {
	raw := franz(kgo.MaxVersions(kversion.V4_1_0()), kgo.MetadataMinAge(100*time.Millisecond))
	defer raw.Close()
	client, args := kadm.NewClient(raw), flag.Args()[2:]
	alter := func(config kadm.AlterConfig) {
		check(must(client.AlterTopicConfigs(ctx, []kadm.AlterConfig{config}, *topic))[0].Err)
	}
	acl := func(operation string) *kadm.ACLBuilder {
		return kadm.NewACLs().Topics(*topic).ResourcePatternType(kadm.ACLPatternLiteral).
			Allow("User:ANONYMOUS").AllowHosts("*").Operations(must(kmsg.ParseACLOperation(operation)))
	}
	switch flag.Arg(1) {
	case "create":
		must(client.CreateTopic(ctx, int32(must(strconv.Atoi(args[0]))), 3, nil, *topic))
	case "set":
		alter(kadm.AlterConfig{Op: kadm.SetConfig, Name: args[0], Value: &args[1]})
	case "unset":
		alter(kadm.AlterConfig{Op: kadm.DeleteConfig, Name: args[0]})
	case "describe":
		must(client.Metadata(ctx, *topic))
		request := kmsg.NewPtrDescribeConfigsRequest()
		request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: *topic, ConfigNames: args}}
		for _, config := range must(request.RequestWith(ctx, raw)).Resources[0].Configs {
			fmt.Printf("%s=%s\n", config.Name, *config.Value)
		}
	case "allow":
		check(must(client.CreateACLs(ctx, acl(args[0])))[0].Err)
	case "revoke":
		check(must(client.DeleteACLs(ctx, acl(args[0])))[0].Err)
	case "elect-leaders":
		must(client.ElectLeaders(ctx, kadm.ElectPreferredReplica, nil))
	case "await-isr":
		for !inSync(must(client.Metadata(ctx))) {
			time.Sleep(2 * time.Second)
		}
	default:
		log.Fatal("unknown operation")
	}
}

func inSync(cluster kadm.Metadata) bool {
	all := len(cluster.Brokers) == 3
	cluster.Topics.EachPartition(func(partition kadm.PartitionDetail) { all = all && len(partition.ISR) == len(partition.Replicas) })
	return all
}
