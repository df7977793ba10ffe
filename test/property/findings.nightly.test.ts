import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { hostOf } from '../../src/base/text/endpoint.ts';
import type { FindingRow } from '../../src/contract/rows.ts';
import { dissect } from '../../src/index.ts';
import type { Segment } from '../../src/pipeline/net/segment.ts';
import { findingsIn } from '../analysis/rules/scene.ts';
import { scenes } from '../analysis/rules/scenes.ts';
import { alter, type ScriptedExchange } from '../helpers/lab.ts';
import { fc, SEED, sample } from '../helpers/seeded.ts';
import { sweep } from '../helpers/sweep.ts';
import { captureFrom, endpointsOf, segmentsIn, timeOf, withInserted, withNames, withPorts } from './rewritten.ts';

// Needs its own process: it has a top-level await.

/** For each capture. A run is a whole `summary`. */
const RUNS = Number(process.env['PROPERTY_RUNS'] ?? 1);
const CUTS_PER_RUN = 12;
const RECORDINGS = process.env['PROPERTY_RECORDINGS'] ?? 'test/data/cluster';
const BYSTANDER = 'bystander';

const recordings = readdirSync(RECORDINGS).filter((name) => name.endsWith('.pcap.gz'));
const captures = [
  ...scenes.map(({ code, about, trigger }) => ({ name: `${code} (${about})`, capture: trigger })),
  ...recordings.map((name) => ({ name, capture: join(RECORDINGS, name) })),
];

const findingsOf = (segments: readonly Segment[]) => findingsIn(captureFrom(segments));
const samples = <Value>(values: fc.Arbitrary<Value>, name: string, numRuns = RUNS) =>
  sample(values, { seed: Buffer.from(name).reduce((sum, byte) => sum + byte, SEED), numRuns, unbiased: true });

/** What is found, how bad it is, who did it and what explains it. */
function verdicts(rows: readonly FindingRow[], names = new Map<string, string>()): string[] {
  const codeOf = (id: unknown) => rows.find((row) => row.id === id)?.code;
  return rows
    .map(({ severity, code, count, clientId, causedBy }) =>
      [severity, code, count, names.get(clientId ?? '') ?? clientId, codeOf(causedBy)].join(' '),
    )
    .sort();
}

/** The client ids and the servers of a capture. */
async function partiesOf(segments: readonly Segment[]) {
  const [clientIds, servers] = [new Set<string>(), new Set<string>()];
  for await (const record of dissect(captureFrom(segments), { apis: 'all' })) {
    if (record.type !== 'exchange') continue;
    clientIds.add(record.clientId ?? '');
    servers.add(record.server);
  }
  return { clientIds: [...clientIds], servers: [...servers] };
}

/** Changes of the kinds that break clients, for a topic, a group and a client id that nobody else has. */
function unrelatedRequests(): ScriptedExchange[] {
  const ok = { throttleTimeMs: 0, errorCode: 0, errorMessage: null };
  const scripted = (api: number, request: ScriptedExchange['request'], response: ScriptedExchange['request']) => ({
    api,
    version: 1,
    at: 0,
    request,
    response: { ...ok, ...response },
  });
  const acls = (permissionType: number) =>
    [2, 3].map((resourceType) => ({
      ...ok,
      resourceType,
      resourceName: 'unrelated',
      resourcePatternType: 3,
      patternType: 3,
      principal: 'User:*',
      host: '*',
      operation: 2,
      permissionType,
    }));
  const filter = { resourceTypeFilter: 1, resourceNameFilter: 'unrelated', patternTypeFilter: 3, principalFilter: null, hostFilter: null };
  const ops = ['producer_byte_rate', 'consumer_byte_rate'].map((key) => ({ key, value: 1, remove: false }));
  const entries = [{ ...ok, entity: [{ entityType: 'client-id', entityName: 'unrelated' }], ops }];
  return [
    alter(0, 'topic:unrelated', [
      ['max.message.bytes', 0, '100'],
      ['min.insync.replicas', 0, '3'],
    ]),
    scripted(30, { creations: acls(2) }, { results: [ok, ok] }),
    scripted(31, { filters: [{ ...filter, operation: 1, permissionType: 3 }] }, { filterResults: [{ ...ok, matchingAcls: acls(3) }] }),
    scripted(49, { entries, validateOnly: false }, { entries }),
  ].map((each, index) => ({ ...each, at: index / 1e5, takes: 1e-6, clientId: BYSTANDER }));
}

/** Its requests, or that the value it gave its topic overrides a default which the brokers get later. */
function isAboutBystander({ code, text }: FindingRow): boolean {
  return text.includes(BYSTANDER) || (code === 'config-overridden' && text.includes('no effect on topic "unrelated",'));
}

const cases = [];
for (const { name, capture } of sweep(captures)) {
  const segments = await segmentsIn(capture);
  if (segments.some(({ ipVersion }) => ipVersion === 6)) continue;
  cases.push({ name, segments, original: await findingsOf(segments), ...(await partiesOf(segments)) });
}

for (const { name, segments, original, clientIds, servers } of cases) {
  test.serial(`other client ids and ports change no verdict: ${name}`, async (t) => {
    for (const [shift, mask] of samples(fc.tuple(fc.integer({ min: 1, max: 25 }), fc.integer({ min: 1, max: 255 })), name)) {
      const rotated = (id: string) =>
        id.replace(/[a-z]/g, (letter) => String.fromCharCode(97 + ((letter.charCodeAt(0) + shift - 97) % 26)));
      // A shorter id would also match bytes that are something else.
      const names = new Map(clientIds.filter((id) => id.length > 2).map((id) => [id, rotated(id)]));
      t.deepEqual(verdicts(await findingsOf(withPorts(withNames(segments, names), mask))), verdicts(original, names));
    }
  });

  // Right behind a response of the same server, so that the requests don't bring a dead broker back to life.
  // A connection that is accepted after the last refusal rightly shows that the server has recovered.
  const refusals = original.filter(({ code, severity }) => code === 'connection-refused' && severity === 'problem');
  const refusedUntil = Math.min(...refusals.map(({ lastTime }) => Date.parse(lastTime ?? '') / 1000));
  const responses = segments.filter(
    (segment) => segment.payloadLength > 1 && servers.includes(endpointsOf(segment)[0] ?? '') && !(timeOf(segment) > refusedUntil),
  );
  // That a listener serves anybody else is evidence against these two.
  if (responses.length > 0 && !original.some(({ code }) => code === 'login-wanted' || code === 'advertised-unreachable')) {
    test.serial(`unrelated admin requests change no blame: ${name}`, async (t) => {
      const troubleAt = Date.parse(original[0]?.firstTime ?? '') / 1000;
      const justBefore = responses.filter((segment) => timeOf(segment) <= troubleAt).slice(-1);
      for (const response of [...justBefore, ...samples(fc.constantFrom(...responses), name)]) {
        const [server = ''] = endpointsOf(response);
        const added = await segmentsIn([{ client: '192.0.2.77:50123', server, script: unrelatedRequests() }]);
        const rows = await findingsOf(withInserted(segments, added, timeOf(response)));
        const others = rows.filter((row) => row.severity === 'problem' || !isAboutBystander(row));
        t.deepEqual(verdicts(others), verdicts(original), `behind packet ${response.packet.number}`);
        // A refused client is rightly compared with one that the same server accepted.
        const isComparison = ({ code, text }: FindingRow) => code === 'connection-refused' && text.includes('had a working connection');
        t.false(others.some((row) => row.text.includes(BYSTANDER) && !isComparison(row)));
      }
    });
  }

  if (!name.startsWith('healthy-')) continue;
  test.serial(`no part of a healthy capture has a problem: ${name}`, async (t) => {
    const shareOf = (host: string) =>
      segments.filter((segment) => endpointsOf(segment).some((each) => hostOf(each) === host && servers.includes(each)));
    const shares = [{ at: 'all brokers', share: segments }, ...[...new Set(servers.map(hostOf))].map((at) => ({ at, share: shareOf(at) }))];
    const packet = fc.nat(segments.length);
    const cuts = samples(
      fc.tuple(fc.constantFrom(...shares), fc.oneof(fc.constant(0), packet), fc.oneof(fc.constant(segments.length), packet, packet)),
      name,
      RUNS * CUTS_PER_RUN,
    );
    const problems: string[] = [];
    for (const [{ at, share }, one, other] of [...shares.map((share) => [share, 0, segments.length] as const), ...cuts]) {
      const [from, to] = [Math.min(one, other), Math.max(one, other)];
      const part = share.filter(({ packet: { number } }) => number > from && number <= to);
      for (const { severity, code, text } of await findingsOf(part))
        if (severity === 'problem') problems.push(`${at}, packets ${from + 1}-${to}: ${code}: ${text}`);
    }
    t.deepEqual(problems, []);
  });
}
