import test from 'ava';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { beginsWithThrottleTime } from '../../../src/protocol/schema/throttle-time.ts';

for (const { apiKey, type, name, fields } of messages) {
  if (type !== 'response' || apiKey === undefined) continue;
  test(`the throttle time of a ${name} is looked for where Kafka puts it`, (t) => {
    const [first] = fields;
    const since = first?.name === 'ThrottleTimeMs' ? Number.parseInt(first.versions, 10) : Number.POSITIVE_INFINITY;
    for (let version = 0; version < 12; version++) t.is(beginsWithThrottleTime(apiKey, version), version >= since, `version ${version}`);
  });
}
