import { readFileSync } from 'node:fs';
import test from 'ava';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import { parseLines } from '../released/command-lines.ts';
import { type ExpectedExchange, exchangeMismatches, textMismatches } from './mismatches.ts';

const [golden] = parseLines<ExchangeRecord>(readFileSync('test/golden/captures/kafka2.8-franz-v4.pcap.ndjson', 'utf8'));
const record = { ...golden, client: 'a', correlationId: 1, request: null, response: null } as ExchangeRecord;
const { client, server, clientId, correlationId, apiVersion } = record;
const truth: ExpectedExchange = { client, server, clientId, correlationId, apiVersion, status: 'complete', request: null, response: null };

test('the check of known answers notices a missing and an invented exchange', (t) => {
  t.deepEqual(exchangeMismatches([record], [truth]), []);
  t.deepEqual(exchangeMismatches([], [truth]), ['a, correlation id 1: not printed']);
  t.deepEqual(exchangeMismatches([record, { ...record }], [truth]), ['a, correlation id 1: not in the capture']);
});

const otherValues: Partial<ExpectedExchange> = {
  status: 'incomplete',
  request: {},
  response: {},
  requestFrame: { bytes: 1 },
  responseFrame: { bytes: [1, 2] },
  stream: 99,
  time: '2001-01-01T00:00:00.000000Z',
  latencyMs: -1,
};
for (const [member, value] of Object.entries(otherValues)) {
  test(`the check of known answers notices a wrong ${member}`, (t) => {
    t.deepEqual(exchangeMismatches([record], [{ ...truth, [member]: value }]), [`a, correlation id 1: wrong ${member}`]);
  });
}

test('the check of known answers notices missing and forbidden text', (t) => {
  t.deepEqual(textMismatches('a b\nc', { matches: ['A.*c'], lines: [['b', 'a']], never: ['d'] }), []);
  t.deepEqual(textMismatches('a b\nc', { matches: ['d'], lines: [['a', 'c']], never: ['b'] }), [
    'nothing matches d',
    'no line matches a and c',
    'must not match b',
  ]);
});
