"""BOOTSTRAP TOPIC BURST_OFFSET BURST_RECORDS: writes a record each second, and one burst in a single batch."""

import itertools
import sys
import time

from confluent_kafka import Producer

bootstrap, topic, burst_offset, burst_records = sys.argv[1:]
producer = Producer({"bootstrap.servers": bootstrap, "client.id": "feed", "linger.ms": 50})
for second in itertools.count():
    for _ in range(int(burst_records) if second == int(burst_offset) else 1):
        producer.produce(topic, b"job")
    producer.flush()
    print("written", flush=True)
    time.sleep(1)
