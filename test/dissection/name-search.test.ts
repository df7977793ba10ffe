import test from 'ava';
import { Dissection } from '../../src/dissection/dissection.ts';
import { Filter } from '../../src/filters/filter.ts';
import type { FilterOptions } from '../../src/filters/filter-options.ts';
import { createTopicNamer } from '../../src/library/topic-namer.ts';
import { MAX_FRAME_BYTES } from '../../src/limits.ts';
import type { DecodedExchange } from '../../src/pipeline/kafka/decoded-exchange.ts';
import { PRODUCE } from '../../src/protocol/schema/api-keys.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { captureOf } from '../helpers/lab.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { batch, idOf, produce, topicNames } from '../helpers/traffic-lab.ts';

const writeById = (at: number, errorCode: number) => produce(at, { 'orders-0': { records: [batch(1)], errorCode } }, { version: 13 });
const CAPTURE = captureOf({ script: [writeById(1, 0), writeById(2, errorCodeOf('NOT_ENOUGH_REPLICAS')), topicNames(3, 'orders')] });

const cases: readonly (readonly [FilterOptions, names: string[]])[] = [
  [{ clientId: 'writer' }, ['orders', 'orders']],
  [{ error: true }, ['orders']],
  [{ clientId: 'other' }, []],
  [{ error: 'REQUEST_TIMED_OUT' }, []],
  [{ status: 'unanswered' }, []],
];

for (const [options, expected] of cases) {
  test(`with the filter ${JSON.stringify(options)}, the file is read ahead for topic names only if an exchange matches`, async (t) => {
    let isReadAhead = false;
    const loadTopicNamer = async () => {
      isReadAhead = true;
      return createTopicNamer();
    };
    const names: unknown[] = [];
    const exchange = ({ context }: DecodedExchange) => void names.push(context?.topics.get(idOf('orders')));

    const input = { captures: [scratchFile(t, 'a.pcap', CAPTURE)], maxFrameBytes: MAX_FRAME_BYTES };
    const pass = { apis: new Set([PRODUCE]), filter: new Filter(options), namesTopics: true, loadTopicNamer };
    await new Dissection({ ...input, ...pass }, { exchange }, { report() {} }).run();

    t.deepEqual(names, expected);
    t.is(isReadAhead, expected.length > 0);
  });
}
