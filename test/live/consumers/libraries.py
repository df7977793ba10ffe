"""The consumers of three client libraries behind one interface. Each reads one topic, and a record is (partition, offset, value)."""

import asyncio
import logging
import time

MAX_POLL_RECORDS = 20
POLL_SECONDS = 0.5


class Librdkafka:
    def __init__(self, topic, settings):
        import confluent_kafka

        self.partition = lambda *position: confluent_kafka.TopicPartition(topic, *position)
        self.consumer = confluent_kafka.Consumer(settings, logger=logging.getLogger("librdkafka"))
        self.consumer.subscribe([topic])

    def poll(self):
        messages = self.consumer.consume(MAX_POLL_RECORDS, POLL_SECONDS)
        for message in messages:
            if message.error():
                logging.warning(message.error().str())
        return [(message.partition(), message.offset(), message.value()) for message in messages if not message.error()]

    def commit(self, offsets):
        self.consumer.commit(offsets=[self.partition(*position) for position in offsets.items()], asynchronous=False)

    def seek(self, partition, offset):
        self.consumer.seek(self.partition(partition, offset))

    def pause(self, partitions):
        self.consumer.pause([self.partition(index) for index in partitions])

    def resume(self, partitions):
        self.consumer.resume([self.partition(index) for index in partitions])

    def wait(self, seconds):
        time.sleep(seconds)

    def close(self):
        self.consumer.close()


class KafkaPython:
    def __init__(self, topic, settings):
        import kafka

        self.partition = lambda index: kafka.TopicPartition(topic, index)
        self.offset = lambda offset: kafka.OffsetAndMetadata(offset, "", -1)
        self.consumer = kafka.KafkaConsumer(topic, **keywords(settings))

    def poll(self):
        return flatten(self.consumer.poll(POLL_SECONDS * 1000, MAX_POLL_RECORDS))

    def commit(self, offsets):
        self.consumer.commit({self.partition(index): self.offset(offset) for index, offset in offsets.items()})

    def seek(self, partition, offset):
        self.consumer.seek(self.partition(partition), offset)

    def pause(self, partitions):
        self.consumer.pause(*map(self.partition, partitions))

    def resume(self, partitions):
        self.consumer.resume(*map(self.partition, partitions))

    def wait(self, seconds):
        time.sleep(seconds)

    def close(self):
        self.consumer.close()


class Aiokafka(KafkaPython):
    """The event loop, which also sends the heartbeats, runs only during these methods."""

    def __init__(self, topic, settings):
        import aiokafka

        async def start():
            self.consumer = aiokafka.AIOKafkaConsumer(topic, **keywords(settings))
            await self.consumer.start()

        self.partition = lambda index: aiokafka.TopicPartition(topic, index)
        self.run = asyncio.new_event_loop().run_until_complete
        self.run(start())

    def poll(self):
        return flatten(self.run(self.consumer.getmany(timeout_ms=POLL_SECONDS * 1000, max_records=MAX_POLL_RECORDS)))

    def commit(self, offsets):
        self.run(self.consumer.commit({self.partition(index): offset for index, offset in offsets.items()}))

    def wait(self, seconds):
        self.run(asyncio.sleep(seconds))

    def close(self):
        self.run(self.consumer.stop())


def keywords(settings):
    return {key.replace(".", "_"): value for key, value in settings.items()}


def flatten(batches):
    return [(record.partition, record.offset, record.value) for batch in batches.values() for record in batch]


LIBRARIES = {"librdkafka": Librdkafka, "kafka-python": KafkaPython, "aiokafka": Aiokafka}
