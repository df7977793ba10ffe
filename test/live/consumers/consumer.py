"""A consuming application. Its argument is a `Member` of scenarios.ts as JSON, with the topic and the time at which the capture begins."""

import json
import logging
import sys
import time

from libraries import LIBRARIES

RETRY_SECONDS = 1

member = json.loads(sys.argv[1])
logging.basicConfig(stream=sys.stdout, level=logging.INFO, format="%(message)s")
for name in ("kafka", "aiokafka"):
    logging.getLogger(name).setLevel(logging.WARNING)


def now():
    return time.time() - member["captureStartSeconds"]


def is_during(period):
    return period is not None and period["from"] <= now() < period.get("until", float("inf"))


def handle(records):
    """Returns the next offset of each partition of which records were processed."""
    offsets, failed = {}, set()
    for partition, offset, value in records:
        if partition in failed:
            continue
        try:
            json.loads(value)
        except ValueError:
            logging.error(f"cannot parse partition {partition} offset {offset}")
            if member["onBadRecord"] == "hold":
                unfinished[partition] = offset
            else:
                failed.add(partition)
                consumer.seek(partition, offset)
        else:
            offsets[partition] = offset + 1
    if failed and member["onBadRecord"] == "exit":
        member["until"] = now()
    elif failed:
        consumer.wait(RETRY_SECONDS)
    slow = member.get("slow")
    if records and is_during(slow):
        first_offsets = {partition: offset for partition, offset, _ in reversed(records)}
        logging.info(f"takes {slow['seconds']} s for {len(records)} records from {dict(sorted(first_offsets.items()))}")
        (time.sleep if slow.get("blocksEventLoop") else consumer.wait)(slow["seconds"])
    return offsets | unfinished


def commit(offsets):
    try:
        consumer.commit(offsets)
        logging.info(f"committed {dict(sorted(offsets.items()))}")
    except Exception as error:
        logging.error(f"commit of {dict(sorted(offsets.items()))} failed: {error}")


time.sleep(max(0, member["from"] - now()))
logging.info("starts")
consumer = LIBRARIES[member["library"]](member["topic"], member["settings"])
processed, unfinished = {}, {}
last_commit = now()
is_paused = False
while is_during(member):
    if is_paused != is_during(member.get("pause")):
        is_paused = not is_paused
        (consumer.pause if is_paused else consumer.resume)(member["pause"]["partitions"])
        logging.info(f"{'pauses' if is_paused else 'resumes'} {member['pause']['partitions']}")
    processed |= handle(consumer.poll())
    if processed and now() - last_commit >= member.get("commitSeconds", 1):
        commit(processed)
        last_commit = now()
        if not member.get("commitsAllPartitions"):
            processed = {}
if processed:
    commit(processed)
consumer.close()
logging.info("closed")
