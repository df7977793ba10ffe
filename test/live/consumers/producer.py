"""Creates the topics, prints a line, and then writes one record a second to each partition. Its argument is described in record.ts."""

import itertools
import json
import sys
import time

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic

plan = json.loads(sys.argv[1])
servers = {"bootstrap.servers": plan["bootstrap"]}
admin = AdminClient(servers)
topics = [NewTopic(feed["topic"], len(plan["leaders"]), replica_assignment=[[id] for id in plan["leaders"]]) for feed in plan["feeds"]]
topics.append(NewTopic("__consumer_offsets", 1, replica_assignment=[[plan["coordinator"]]], config={"cleanup.policy": "compact"}))
for created in admin.create_topics(topics).values():
    created.result()


def start_producer(feed):
    if not feed.get("isTransactional"):
        return Producer(servers | {"client.id": feed["clientId"]})
    producer = Producer(servers | {"client.id": feed["clientId"], "transactional.id": feed["clientId"]})
    producer.init_transactions()
    return producer


producers = [(feed, start_producer(feed)) for feed in plan["feeds"]]
for offset in itertools.count():
    for feed, producer in producers:
        if feed.get("isTransactional"):
            producer.begin_transaction()
        for partition in range(len(plan["leaders"])):
            if feed.get("idlePartition") == partition and offset >= 5:
                continue
            is_bad = feed.get("badRecord") == {"partition": partition, "offset": offset}
            producer.produce(feed["topic"], "<item/>" if is_bad else json.dumps({"item": offset}), partition=partition)
    for feed, producer in producers:
        (producer.commit_transaction if feed.get("isTransactional") else producer.flush)()
    if offset == 0:
        print("ready", flush=True)
    time.sleep(1)
