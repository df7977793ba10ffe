"""Runs a consumer for each argument, a list of KEY=VALUE, until the standard input ends. members.ts explains the keys."""

import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException

stopping = threading.Event()


def consume(settings):
    topic = settings.pop("topic")
    hang_offset = int(settings.pop("hang.offset"))
    record_seconds = int(settings.pop("record.ms")) / 1000
    max_records = int(settings.pop("max.poll.records"))

    consumer = Consumer(settings)
    consumer.subscribe([topic])
    while not stopping.is_set():
        records = [record for record in consumer.consume(max_records, 0.2) if record.error() is None]
        for record in records:
            if record.offset() == hang_offset:
                threading.Event().wait()
            stopping.wait(record_seconds)
        if records and not stopping.is_set():
            commit(consumer)
    consumer.close()


def commit(consumer):
    try:
        consumer.commit(asynchronous=False)
    except KafkaException as failure:
        print(failure, flush=True)


members = [dict(pair.split("=") for pair in argument.split()) for argument in sys.argv[1:]]
threads = [threading.Thread(target=consume, args=[settings], daemon=True) for settings in members]
for thread in threads:
    thread.start()

sys.stdin.read()
stopping.set()
deadline = time.monotonic() + 3
for thread in threads:
    thread.join(max(0, deadline - time.monotonic()))
os._exit(0)
