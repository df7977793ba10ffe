// The smallest DescribeConfigs exchange names no resource and has correlation id 0, so it offers the least evidence of being Kafka.

import test from 'ava';
import { dissectPackets, readPackets } from '../../helpers/dissect-packets.ts';
import { frame, string } from '../../helpers/kafka-script.ts';
import { captureOf, type Raw, type ScriptedConnection } from '../../helpers/lab.ts';
import { fc } from '../../helpers/seeded.ts';

const hex = (digits: string) => Buffer.from(digits.replaceAll(' ', ''), 'hex');

/** With an empty client id, these are the two messages of test/data/DescribeConfigs.txt. */
const requestOf = (clientId: string | null) => frame(hex('0020 0004 00000000'), string(clientId), hex('00 02 00 01 02 01 00 00 00 00'));
const RESPONSE = hex('0000001f 00000000 00 00000000 02 0000 01 00 01 02 01 01 00 00 00 02 01 01 00 00 00 01 00 00 00');

function everyCut({ length }: Uint8Array): number[] {
  return Array.from({ length: length - 1 }, (_, index) => index + 1);
}

function segments(from: Raw['from'], bytes: Uint8Array, cuts: readonly number[] = []): Raw[] {
  return [0, ...cuts].map((start, index) => ({ from, bytes: bytes.subarray(start, cuts[index]), at: 1 }));
}

/** The status of each exchange, and then the code of each diagnostic. */
async function outcomeOf(connection: ScriptedConnection): Promise<string> {
  const { exchanges, diagnostics } = dissectPackets(await readPackets(captureOf({ ...connection, closedBy: null })));
  return [...exchanges.map(({ status }) => status), ...diagnostics.map(({ code }) => code)].join(' ');
}

const connections = [true, false].flatMap((handshake) => ['10.0.0.1:9092', '10.0.0.1:45678'].map((server) => ({ handshake, server })));

for (const clientId of ['', null, 'admin']) {
  const request = requestOf(clientId);
  const subject = `the smallest exchange with client id ${JSON.stringify(clientId)}`;
  const exchange = (requestCuts: readonly number[], responseCuts: readonly number[]) => [
    ...segments('client', request, requestCuts),
    ...segments('server', RESPONSE, responseCuts),
  ];

  for (const connection of connections) {
    const title = `${subject}, to ${connection.server} ${connection.handshake ? 'with' : 'without'} a handshake`;

    test(`${title}, is read at every cut and byte by byte`, async (t) => {
      const ways = (bytes: Uint8Array) => [[], ...everyCut(bytes).map((cut) => [cut]), everyCut(bytes)];
      const scripts = [
        ...ways(request).flatMap((cuts) => [exchange(cuts, []), exchange(cuts, everyCut(RESPONSE))]),
        ...ways(RESPONSE).flatMap((cuts) => [exchange([], cuts), exchange(everyCut(request), cuts)]),
      ];
      for (const script of scripts) {
        t.is(await outcomeOf({ ...connection, script }), 'complete', `segments of ${script.map(({ bytes }) => bytes.length)} bytes`);
      }
    });

    test(`${title}, is read twice with any number of cuts`, async (t) => {
      const cuts = fc.tuple(fc.subarray(everyCut(request)), fc.subarray(everyCut(RESPONSE)));
      await fc.assert(
        fc.property(cuts, cuts, async (first, second) => {
          const script = [...exchange(...first), ...exchange(...second)];
          return (await outcomeOf({ ...connection, script })) === 'complete complete';
        }),
      );
      t.pass();
    });
  }

  test(`${subject} is read at every cut after the end of an earlier request`, async (t) => {
    for (const cut of everyCut(request)) {
      const script = [...segments('client', request.subarray(-9)), ...exchange([cut], [4])];
      t.is(await outcomeOf({ handshake: false, script }), 'complete frames-skipped', `cut at ${cut}`);
    }
  });

  test(`${subject} is read at every cut of two pipelined requests`, async (t) => {
    const both = Buffer.concat([request, request]);
    for (const cuts of [[], ...everyCut(both).map((cut) => [cut])]) {
      const script = [...segments('client', both, cuts), ...segments('server', RESPONSE, [4]), ...segments('server', RESPONSE, [4])];
      t.is(await outcomeOf({ handshake: false, script }), 'complete complete', `cut at ${cuts}`);
    }
  });

  test(`${subject} is unanswered at every cut if the capture ends before the response`, async (t) => {
    for (const cut of everyCut(request)) {
      t.regex(await outcomeOf({ handshake: false, script: segments('client', request, [cut]) }), /^unanswered/, `cut at ${cut}`);
    }
  });
}

test('short messages of another protocol are not taken for the split header of a huge request', async (t) => {
  // Diagnostics over IP (ISO 13400-2). Together, they read as a Produce v5 of 50 MB with a client id of two bytes.
  const messages = ['02fd8002 00000005 1001 0e00 00', '02fd8001 00000006 1001 0e00 7e00', '02fd8001 00000006 1002 0e00 7e00'];
  t.notRegex(await outcomeOf({ handshake: false, script: messages.flatMap((each) => segments('server', hex(each))) }), /frame-incomplete/);
});
