import test from 'ava';
import { type Action, type Manner, PLACES, type Place, record } from './histories.ts';
import { brokenLaws } from './laws.ts';

const SCRIPT: readonly Action[] = ['read', 'write', 'refusal', 'read', 'read', 'produce'];
const USUAL: Manner = { secondsApart: 0.05, pipelined: 1, repeatsId: false, hasHandshake: true, hasBareAcks: true };

const HISTORIES: readonly [place: string, manner: Partial<Manner>, ...lost: string[]][] = [
  // Each leg has one of the two messages, and their correlation ids differ.
  ['a Kafka proxy', { hasHandshake: false }, 'leg 1 request 2', 'leg 0 response 2 from byte 0'],
  ['a Kafka proxy', {}, 'leg 0 request 2', 'leg 1 response 2 from byte 0'],
  ['a Kafka proxy', { repeatsId: true }, 'leg 1 request 3', 'leg 0 response 3'],
  ['a Kafka proxy', { pipelined: 3 }, 'leg 1 request 3', 'leg 0 response 3'],
  // The proxy seems to answer the first requests itself, as a broker does.
  ['a sidecar', { repeatsId: true }, 'leg 1 request 0', 'leg 1 request 1'],
  ['a TCP proxy', {}, 'leg 1 request 0', 'leg 1 request 1'],
  // The second client must not get the first one's response.
  ['two clients with different responses', {}, 'leg 1 request 0', 'leg 1 request 1'],
  ['two clients with different responses', {}, 'leg 1 request 3', 'leg 0 response 3'],
];

for (const [place, manner, ...names] of HISTORIES) {
  test(`with ${place} ${JSON.stringify(manner)}, each exchange counts once without ${names.join(' and ')}`, async (t) => {
    const recording = record(PLACES[place] as Place, SCRIPT, { ...USUAL, ...manner });
    const lost = recording.packets.filter(({ name }) => name !== null && names.includes(name));
    t.is(lost.length, 2);
    t.deepEqual(await brokenLaws(recording, lost), []);
  });
}
