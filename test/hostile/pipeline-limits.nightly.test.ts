import { gzipSync } from 'node:zlib';
import test from 'ava';
import { type DissectSettings, summary } from '../../src/index.ts';
import * as limits from '../../src/limits.ts';
import { changed, heartbeat, range } from '../helpers/group-lab.ts';
import { describeConfigsRequest, describeConfigsResponse, request, response } from '../helpers/kafka-script.ts';
import {
  apiVersions,
  captureOf,
  describeAll,
  describeConfigs,
  frame,
  metadata,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../helpers/lab.ts';
import { type Link, type LongCapture, longCapture } from '../helpers/long-capture.ts';
import { ethernet, Flag, ipv4, pcapFile, tcp } from '../helpers/packets.ts';
import { readAll } from '../helpers/read-all.ts';
import { ACCEPT, RENEW, shareAcknowledge, shareFetch, worker } from '../helpers/share-lab.ts';
import { repeated, scripted } from '../helpers/tcp-script.ts';
import { batch, commit, fetchExchange, idOf, produce, topicNames, topicsOf } from '../helpers/traffic-lab.ts';
import { wideCapture } from '../helpers/wide-cluster.ts';

// The tests beside each class check a limit's exact boundary. These check that a whole run enforces it, and reports that.

/** A capture that exceeds the limit, and what a diagnostic then says, as `code: message`. */
type LimitCase = readonly [capture: (limit: number) => Uint8Array, expected: RegExp, settings?: DissectSettings];
type LimitCases = Partial<Record<keyof typeof limits, LimitCase>>;

const values = { ...limits };
const SEGMENT_BYTES = 60_000;
const LATE = /^tcp-dropped/;

function exchange(link: Link): Link {
  return link.send(0, describeConfigsRequest(1, 'orders')).send(1, describeConfigsResponse(1, 'orders'));
}

/** A connection whose next request isn't captured yet, and a function that sends it late. */
function withHole(capture: LongCapture): [Link, () => void] {
  const link = exchange(capture.link().open());
  const seq = link.next[0];
  const late = describeConfigsRequest(2, 'orders');
  link.next[0] += late.length;
  return [link, () => link.sendAt(0, seq, late)];
}

/** Each connection sends so many segments after a hole, and then what was missing. */
function segmentsAfterHole({ connections, segments, bytes }: { connections: number; segments: number; bytes: number }): Uint8Array {
  return longCapture((capture) => {
    const holes = range(connections).map(() => withHole(capture));
    for (const [link] of holes) for (const _ of range(segments)) link.send(0, Buffer.alloc(bytes));
    for (const [, fill] of holes) fill();
  });
}

/** An acknowledged hole is filled after so many packets and so much time. */
function holeFilledAfter({ packets, nanos }: { packets: number; nanos: number }): Uint8Array {
  return longCapture((capture) => {
    const [link, fill] = withHole(capture);
    link.send(0, describeConfigsRequest(3, 'orders')).packet(1, Flag.ack);
    capture.micros += nanos / 1000;
    for (const _ of range(packets)) link.packet(1, Flag.ack);
    fill();
  });
}

/** The first fragments of so many datagrams, and then their last ones. */
function fragmented({ count, bytes, seconds = 0 }: { count: number; bytes: number; seconds?: number }): Uint8Array {
  const first = tcp(new Uint8Array(bytes - 20));
  const firsts = range(count).map((id) => ({ bytes: ethernet(ipv4(first, { id, more: true })), seconds: 1 }));
  const last = (id: number) => ({ bytes: ethernet(ipv4(new Uint8Array(8), { id, fragmentOffset: bytes })), seconds: 1 + seconds });
  return pcapFile([...firsts, ...range(count).reverse().map(last)]);
}

/** Each connection sends so many requests before the first response. */
function pendingRequests({ connections, requests, topic }: { connections: number; requests: number; topic: string }): Uint8Array {
  const asked = Buffer.from(describeConfigsRequest(1, topic));
  return longCapture((capture) => {
    for (const _ of range(connections)) exchange(capture.link().open()).send(0, Buffer.concat(Array(requests).fill(asked)));
  });
}

function oneRequest(...parts: readonly Uint8Array[]): Uint8Array {
  const bytes = Buffer.concat(parts);
  bytes.writeInt32BE(bytes.length - 4);
  return longCapture((capture) => exchange(capture.link().open()).send(0, bytes));
}

/** Produce with one gzipped batch that holds so many zeros. */
function compressed(bytes: number): Uint8Array {
  const records = Buffer.concat([batch(1, { attributes: 1 }).subarray(0, 61), gzipSync(Buffer.alloc(bytes), { level: 1 })]);
  records.writeInt32BE(records.length - 12, 8);
  const asked = frame(0, 9, 'request', { correlationId: 2, clientId: 'a' }, produce(0, { 'orders-0': { records: [records] } }).request);
  return oneRequest(asked);
}

const varint = (value: number) => [(value & 0x7f) | 0x80, ((value >> 7) & 0x7f) | 0x80, value >> 14];

const dissectCases: LimitCases = {
  MAX_HEADERS: [
    (limit) => pcapFile([ethernet(range(limit).reduce((inner) => ipv4(inner, { protocol: 4 }), ipv4(tcp())))]),
    /^packet-malformed: more than/,
  ],
  MAX_FRAGMENTED_DATAGRAMS: [(limit) => fragmented({ count: limit + 1, bytes: 64 }), /^fragments-incomplete/],
  MAX_FRAGMENT_BYTES: [(limit) => fragmented({ count: Math.ceil(limit / SEGMENT_BYTES), bytes: SEGMENT_BYTES }), /^fragments-incomplete/],
  MAX_FRAGMENT_SECONDS: [(limit) => fragmented({ count: 1, bytes: 64, seconds: limit + 1 }), /^fragments-incomplete/],
  MAX_HELD_SEGMENTS: [(limit) => segmentsAfterHole({ connections: 1, segments: limit + 1, bytes: 1 }), LATE],
  MAX_HELD_BYTES: [
    (limit) => segmentsAfterHole({ connections: 1, segments: Math.ceil(limit / SEGMENT_BYTES), bytes: SEGMENT_BYTES }),
    LATE,
  ],
  MAX_HELD_BYTES_TOTAL: [
    (limit) => segmentsAfterHole({ connections: 4, segments: Math.ceil(limit / 4 / SEGMENT_BYTES), bytes: SEGMENT_BYTES }),
    LATE,
  ],
  WAIT_NANOS: [(limit) => holeFilledAfter({ packets: limits.WAIT_PACKETS, nanos: limit }), LATE],
  WAIT_PACKETS: [(limit) => holeFilledAfter({ packets: limit, nanos: limits.WAIT_NANOS }), LATE],
  WAIT_NANOS_ALONE: [(limit) => holeFilledAfter({ packets: 1, nanos: limit }), LATE],
  WAIT_PACKETS_ALONE: [(limit) => holeFilledAfter({ packets: limit, nanos: 0 }), LATE],
  WAIT_NANOS_UNSEEN: [
    (limit) =>
      longCapture((capture) => {
        const [link, fill] = withHole(capture);
        link.send(1, describeConfigsResponse(2, 'orders'));
        capture.micros += limit / 1000;
        link.packet(1, Flag.ack);
        fill();
      }),
    LATE,
  ],
  MAX_EVICTED_CONNECTIONS: [
    (limit) =>
      longCapture((capture) => {
        exchange(capture.link().open());
        for (const host of range(limits.MAX_CONNECTIONS + limit + 1)) capture.link(host).open();
      }),
    /^connection-evicted/,
  ],
  MAX_PENDING_REQUESTS: [(limit) => pendingRequests({ connections: 1, requests: limit + 1, topic: 'a' }), /^pending-dropped/],
  MAX_PENDING_BYTES: [
    (limit) => pendingRequests({ connections: 1, requests: Math.ceil(limit / 32_000) + 1, topic: 'a'.repeat(32_000) }),
    /^pending-dropped/,
  ],
  MAX_KEPT_BYTES: [
    (limit) => pendingRequests({ connections: 4, requests: Math.ceil(limit / 4 / 32_000) + 1, topic: 'a'.repeat(32_000) }),
    /^pending-dropped/,
  ],
  KEPT_BYTES_PER_CONNECTION: [
    (limit) =>
      pendingRequests({ connections: 64, requests: Math.ceil((limit + limits.MAX_KEPT_BYTES / 64) / 32_000), topic: 'a'.repeat(32_000) }),
    /^pending-dropped/,
  ],
  UNDECIDED_BYTES_IN_ALL: [
    (limit) =>
      longCapture((capture) => {
        const link = capture.link();
        const noise = Buffer.alloc(limit / 4 + 1, 0xee);
        exchange(link.send(0, noise).send(1, noise).send(0, noise).send(1, noise));
      }),
    /^not-kafka/,
  ],
  MAX_TAPE_ENTRIES: [
    (limit) => wideCapture(describeConfigs(0, 'topic:a', [], { keys: new Array<string>(limit - 1).fill('') })),
    /more than \d+ fields/,
  ],
  MAX_UNKNOWN_TAGS: [
    (limit) =>
      oneRequest(
        request({ apiKey: 32, version: 4, correlationId: 2 }, [0, 1, 0, 0, ...varint(limit + 1)]),
        Buffer.from(range(limit + 1).flatMap((tag) => [...varint(tag), 0])),
      ),
    /unknown tagged fields/,
  ],
  MAX_UNPACKED_BATCH_BYTES: [
    (limit) => compressed(limit + 1),
    /^records-unreadable.*when unpacked/,
    { apis: ['Produce'], showRecords: true },
  ],
};

/** One exchange many times on one connection. `numbered` gives it with a number of six digits in it. */
function many(count: number, numbered: (digits: string) => ScriptedExchange): Uint8Array {
  const MARK = '######';
  const { api, version, clientId = 'tool', ...bodies } = numbered(MARK);
  const asked = Buffer.from(frame(api, version, 'request', { correlationId: 1, clientId }, bodies.request));
  const answer = frame(api, version, 'response', { correlationId: 1 }, bodies.response ?? {});
  const at = asked.indexOf(MARK);
  return longCapture((capture) => {
    const link = capture.link().open();
    for (let number = 0; number < count; number++) {
      asked.write(String(number).padStart(MARK.length, '0'), at);
      link.send(0, asked).send(1, answer);
    }
  });
}

/** Exchanges of any size on one connection. */
function conversation(script: readonly ScriptedExchange[]): Uint8Array {
  return longCapture((capture) => {
    const link = capture.link().open();
    for (const { api, version, clientId = 'tool', ...bodies } of script) {
      link.send(0, frame(api, version, 'request', { correlationId: 1, clientId }, bodies.request));
      link.send(1, frame(api, version, 'response', { correlationId: 1 }, bodies.response ?? {}));
    }
  });
}

/** An exchange about 1,000 partitions, for as many topics as it takes to exceed `count`. */
function partitions(count: number, about: (places: Record<string, Record<string, never>>) => ScriptedExchange): Uint8Array {
  const { api, version, ...bodies } = about(Object.fromEntries(range(1000).map((partition) => [`######-${partition}`, {}])));
  const asked = Buffer.from(frame(api, version, 'request', { correlationId: 1, clientId: 'tool' }, bodies.request)).toString('latin1');
  const answer = Buffer.from(frame(api, version, 'response', { correlationId: 1 }, bodies.response ?? {})).toString('latin1');
  return longCapture((capture) => {
    const link = capture.link().open();
    for (const topic of range(count / 1000 + 1)) {
      const named = (text: string) => Buffer.from(text.replaceAll('######', String(topic).padStart(6, '0')), 'latin1');
      link.send(0, named(asked)).send(1, named(answer));
    }
  });
}

/** A name so long takes the room of 100 entries in the stores of traffic. */
const LONG_TOPIC = 't'.repeat(99 * 256);
const written = (place: string) => produce(0, { [place]: { records: [batch(1)] } });

function namedTopics(count: number) {
  const topic = { errorCode: 0, isInternal: false, partitions: [], topicAuthorizedOperations: 0 };
  return range(count).map((number) => ({ ...topic, name: `t${number}`, topicId: idOf(`t${number}`) }));
}

const summaryCases: LimitCases = {
  MAX_WATCHED_CONNECTIONS: [
    (limit) => longCapture((capture) => range(limit + 1).map(() => capture.link().open().send(0, Buffer.from('?')).close())),
    /connections: findings about connecting/,
  ],
  MAX_CONNECTION_EVENTS: [
    (limit) =>
      longCapture((capture) =>
        range(limit / 1024 + 1).map(() =>
          capture
            .link()
            .open()
            .send(0, Buffer.concat(range(1024).map((id) => request({ apiKey: 18, version: 0, correlationId: id }))))
            .close(),
        ),
      ),
    /unanswered requests/,
  ],
  MAX_PATHS: [(limit) => longCapture((capture) => range(limit + 1).map((host) => capture.link(host).open().close())), /network paths/],
  MAX_NETWORK_EVENTS: [
    (limit) => scripted(['0 < 9 win=0', ...repeated(limit + 1, 4000, (at) => [`${at + 8000} < 0 win=0`, `${at + 8001} < 9 win=0`])]),
    /stalls or episodes/,
  ],
  MAX_BROKER_ADDRESSES: [
    (limit) =>
      conversation([
        metadata(
          0,
          range(limit + 1).map((port) => [1, '10.0.0.1', port + 1]),
        ),
      ]),
    /listeners/,
  ],
  MAX_LISTED_PER_CLIENT: [
    (limit) => conversation(range(limit + 1).flatMap((version) => [apiVersions(0, 'a', `${version}`), describeAll(0, 'topic:orders')])),
    /addresses, principals and software/,
  ],
  MAX_CLIENTS: [(limit) => many(limit + 1, (clientId) => ({ ...apiVersions(0, 'a', '1'), clientId })), /\d clients were/],
  MAX_PROFILES: [(limit) => many(limit + 1, (clientId) => ({ ...apiVersions(0, 'a', '1'), clientId })), /1 profiles of further clients/],
  MAX_PROFILE_ENTRIES: [
    // A name so long takes the room of 200 entries.
    (limit) => many(limit / 200 + 1, (digits) => commit(0, 'g'.repeat(199 * 16), { [`${digits}-0`]: { committedOffset: 1 } })),
    /details of client profiles/,
  ],
  MAX_SUMMARY_CLIENTS: [
    (limit) =>
      many(limit + 1, (clientId) => ({
        api: 32,
        version: 0,
        at: 0,
        clientId,
        request: { resources: [] },
        response: { throttleTimeMs: 0, results: [] },
      })),
    /clients of DescribeConfigs/,
  ],
  MAX_GROUP_MEMBERS: [(limit) => many(limit + 1, (memberId) => heartbeat(0, memberId)), /group members/],
  MAX_PARTITION_STATES: [
    (limit) =>
      partitions(limit, () => {
        const state = { errorCode: 0, leaderId: 1, replicaNodes: [], isrNodes: [] };
        const all = range(1000).map((partitionIndex) => ({ ...state, partitionIndex }));
        return changed(metadata(0, [], null), {}, { topics: [{ errorCode: 0, name: '######', isInternal: false, partitions: all }] });
      }),
    /states of partitions/,
  ],
  MAX_COMMITTED_OFFSETS: [
    (limit) =>
      partitions(limit, (places) =>
        commit(0, 'billing', Object.fromEntries(Object.keys(places).map((place) => [place, { committedOffset: 1 }]))),
      ),
    /committed offsets/,
  ],
  MAX_SHARE_ENTRIES: [
    (limit) =>
      partitions(limit, (places) =>
        changed(shareAcknowledge(0), { memberId: 'm', shareSessionEpoch: 1, topics: topicsOf(places, { acknowledgementBatches: [] }) }),
      ),
    /of share groups/,
  ],
  MAX_SHARE_RANGES: [
    (limit) => {
      const acceptsEveryOther = range(2 * limit + 1).map((offset) => (offset % 2 === 0 ? RENEW : ACCEPT));
      const script = [
        shareFetch(1, { acquires: { from: 0, to: 2 * limit, deliveryCount: 1 } }),
        shareAcknowledge(2, { acknowledges: { from: 0, to: 2 * limit, types: [...acceptsEveryOther] } }),
      ];
      return captureOf(worker(1, script));
    },
    /records in flight in share groups/,
  ],
  MAX_FETCH_POSITIONS: [(limit) => partitions(limit, (places) => fetchExchange(0, places, {})), /fetch offsets of further/],
  MAX_PRODUCERS: [
    (limit) =>
      partitions(limit, (places) => {
        const records = [batch(1, { producerId: 7, sequence: 0, attributes: 0x10 })];
        return changed(produce(0, Object.fromEntries(Object.keys(places).map((place) => [place, { records }]))), {
          transactionalId: 'txn',
        });
      }),
    /partitions of transactional producers/,
  ],
  MAX_TRANSACTION_WRITES: [
    (limit) =>
      partitions(limit, (places) => {
        const records = [batch(1, { producerId: 7, sequence: 0, attributes: 0x10 })];
        const write = produce(0, Object.fromEntries(Object.keys(places).map((place) => [place, { records }])));
        return changed(write, { transactionalId: 'txn' });
      }),
    /transactions and their partitions/,
  ],
  MAX_TOPIC_NAMES: [
    (limit) => conversation([{ ...topicNames(0), response: { ...topicNames(0).response, topics: namedTopics(limit + 1) } }]),
    /topic names/,
  ],
  MAX_CLIENT_TOPICS: [(limit) => many(limit / 100 + 1, (clientId) => ({ ...written(`${LONG_TOPIC}-0`), clientId })), /further flows/],
  MAX_TRAFFIC_PARTITIONS: [
    (limit) => {
      const write = written('orders-0');
      const outcome = { errorCode: 0, errorMessage: null, baseOffset: 0, logAppendTimeMs: -1, logStartOffset: 0, recordErrors: [] };
      const all = range(limit / 100 + 1).map((index) => ({ ...outcome, index, records: batch(1).toString('base64') }));
      const topics = [{ name: LONG_TOPIC, partitionData: all, partitionResponses: all }];
      return conversation([changed(write, { topicData: topics }, { responses: topics })]);
    },
    /further partitions/,
  ],
};

for (const [name, [capture, expected, settings]] of Object.entries(dissectCases)) {
  test.serial(`dissect() enforces ${name}, and reports it`, async (t) => {
    const { diagnostics } = await readAll(capture(values[name as keyof LimitCases]), settings);
    t.regex([...new Set(diagnostics.map(({ code, message }) => `${code}: ${message}`))].join('\n'), new RegExp(expected, 'm'));
  });
}

for (const [name, [capture, expected]] of Object.entries(summaryCases)) {
  test.serial(`summary() enforces ${name}, and reports it`, async (t) => {
    const messages: string[] = [];
    await summary(capture(values[name as keyof LimitCases]), {
      onDiagnostic: ({ code, message }) => code === 'answer-limited' && messages.push(message),
    });
    t.regex(messages.join('\n'), expected);
  });
}

test.serial('dissect() takes a late copy for a new connection beyond MAX_ENDED_CONNECTIONS', async (t) => {
  const capture = longCapture((file) => {
    const link = file.link().open();
    const seq = link.next[0];
    exchange(link).close();
    for (const _ of range(limits.MAX_ENDED_CONNECTIONS)) file.link().open().close();
    link.sendAt(0, seq, describeConfigsRequest(1, 'orders'));
  });
  t.is((await readAll(capture)).exchanges.length, 2);
});

test.serial('summary() measures the latency of no more than MAX_MEASURED_APIS', async (t) => {
  const capture = longCapture((file) => {
    const link = exchange(file.link().open());
    for (const key of range(limits.MAX_MEASURED_APIS))
      link.send(0, request({ apiKey: 100 + key, version: 0, correlationId: 2 })).send(1, response(2));
  });
  const rows = (await summary(capture)).filter((row) => row.type === 'api');
  t.deepEqual(
    [rows.length, rows.filter(({ latencyMs }) => latencyMs !== null).length],
    [limits.MAX_MEASURED_APIS + 1, limits.MAX_MEASURED_APIS],
  );
});

test.serial('summary() knows the owners of no more than MAX_DELEGATION_TOKENS', async (t) => {
  const fields = { principalType: 'User', issueTimestamp: 0, expiryTimestamp: 0, maxTimestamp: 0, hmac: '', renewers: [] };
  const tokens = range(limits.MAX_DELEGATION_TOKENS + 1).map((n) => ({ ...fields, principalName: `owner-${n}`, tokenId: `token-${n}` }));
  const listed = { api: 41, version: 1, at: 0, request: { owners: null }, response: { errorCode: 0, tokens, throttleTimeMs: 0 } };
  const login = (token: number) => [
    saslHandshake(0, 'SCRAM-SHA-256'),
    saslAuthenticate(0, `n,,n=token-${token},r=abc,tokenauth=true`, 'r=abcdef,s=c2FsdA==,i=4096'),
    saslAuthenticate(0, 'c=biws,r=abcdef,p=cHJvb2Y=', 'v=c2ln'),
    { api: 32, version: 0, at: 0, request: { resources: [] }, response: { throttleTimeMs: 0, results: [] } },
  ];
  const principals = async (token: number) =>
    (await summary(conversation([listed, ...login(token)]))).flatMap((row) => (row.type === 'client' ? row.principals : []));
  const last = limits.MAX_DELEGATION_TOKENS - 1;
  t.deepEqual([await principals(last), await principals(last + 1)], [[`User:owner-${last}`], [null]]);
});
