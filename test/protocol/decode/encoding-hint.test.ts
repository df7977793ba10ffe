import { mock } from 'node:test';
import test from 'ava';
import { sumOf } from '../../../src/base/collections.ts';
import { decodeFrame, FrameDecoder } from '../../../src/protocol/decode/decode-frame.ts';
import type { Decoded } from '../../../src/protocol/decode/decoded.ts';
import { encodingHint } from '../../../src/protocol/decode/encoding-hint.ts';
import { apiFacts, apiNames } from '../../../src/protocol/schema/api-keys.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { mistakenPlans } from '../../../src/protocol/schema/mistaken-plans.ts';
import type { MessagePlan } from '../../../src/protocol/schema/plan.ts';
import { Schemas } from '../../../src/protocol/schema/schemas.ts';
import { apiVersions, describeConfigs, frame, type ScriptedExchange } from '../../helpers/lab.ts';

const schemas = new Schemas();
schemas.add(messages);

function decodedResponse({ api, version, response }: ScriptedExchange, edit = (bytes: number[]) => bytes): Decoded {
  const bytes = Buffer.from(edit([...frame(api, version, 'response', { correlationId: 7 }, response ?? {})]));
  bytes.writeInt32BE(bytes.length - 4);
  return decodeFrame(schemas.plan(api, version, 'response') as MessagePlan, bytes, 0, bytes.length);
}

function bytesReadForHint(message: Decoded): number {
  const decode = mock.method(FrameDecoder.prototype, 'decode');
  encodingHint(message);
  const trials = decode.mock.calls.flatMap(({ result }) => result ?? []);
  decode.mock.restore();
  return sumOf(trials, ({ error, length, trailingBytes }) => error?.offset ?? length - trailingBytes);
}

test('the hint names tagged fields in the header of an ApiVersions response', (t) => {
  const message = decodedResponse(apiVersions(0, 'tool', '1'), (bytes) => bytes.toSpliced(8, 0, 0));
  t.deepEqual(encodingHint(message), { kind: 'layout', mistakes: [{ kind: 'header', headerVersion: 1 }] });
});

test('the search for a hint reads a large frame a few times, and a valid one not at all', (t) => {
  const configs = Array.from({ length: 500 }, (_, index) => ({ key: `key-${index}`, value: 'v'.repeat(200) }));
  const exchange = describeConfigs(0, 'topic:orders', configs);
  const wrongAtItsEnd = decodedResponse(exchange, (bytes) => [...bytes, 9]);

  t.is(bytesReadForHint(decodedResponse(exchange)), 0);
  const readings = bytesReadForHint(wrongAtItsEnd) / wrongAtItsEnd.length;
  t.true(readings > 1 && readings < 6, `${readings}`);
});

test('the mistaken layouts of every API can be compiled', (t) => {
  const plans = [...apiNames.keys()].flatMap((apiKey) =>
    (['request', 'response'] as const).flatMap((side) => schemas.plan(apiKey, apiFacts(apiKey)?.lastVersion ?? 0, side) ?? []),
  );
  t.true(plans.length > 100 && plans.every((plan) => mistakenPlans(plan).length > 1));
});
