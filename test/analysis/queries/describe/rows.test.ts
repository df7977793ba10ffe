import test from 'ava';
import { describe } from '../../../../src/index.ts';
import { captureOf, metadata } from '../../../helpers/lab.ts';

// Both clients share a connection, as they do behind some proxies.
const capture = captureOf({
  script: [
    { ...metadata(0, []), clientId: 'early' },
    { ...metadata(10, []), clientId: 'late' },
  ],
});

for (const [filter, expected] of [
  [{ until: '+5s' }, ['early']],
  [{ since: '+5s' }, ['late']],
  [{ until: '+15s' }, ['early', 'late']],
] as const) {
  test(`describe without a subject has a profile for each client with a request in ${JSON.stringify(filter)}`, async (t) => {
    const clientIds = (await describe(capture, { filter })).flatMap((row) => (row.type === 'profile' ? [row.clientId] : []));
    t.deepEqual(clientIds, [...expected]);
  });
}
