import test from 'ava';
import { inSession } from '../analysis/rules/consumers/fetch-session-lab.ts';
import { findingsIn } from '../analysis/rules/scene.ts';
import { jobWithSparseInput } from '../helpers/checkpoint-lab.ts';
import { commits, reads, writes } from '../helpers/consumer-lab.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { changed, connectionOnPort, join, range, sync } from '../helpers/group-lab.ts';
import { apiVersions, frame, metadata, type ScriptedConnection, type ScriptedExchange } from '../helpers/lab.ts';
import { longCapture } from '../helpers/long-capture.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { fc } from '../helpers/seeded.ts';
import { batch, fetchExchange, produce } from '../helpers/traffic-lab.ts';

// A healthy scene that is repeated for 24 hours has no finding that one repetition lacks. Each scene is an event that a rule counts. To show
// that it does reach its rule, the same events in quick succession must give that rule's finding.

const DAY = 86_400;

interface HealthyScene {
  readonly about: string;
  readonly code: string;
  /** The most events that one repetition may have. */
  readonly mostEvents: number;
  /** `host` is what broker 1 advertises. */
  connections(times: readonly number[], host: string): ScriptedConnection[];
}

const onOneConnection = (event: (at: number, n: number) => ScriptedExchange | ScriptedExchange[]) => (times: readonly number[]) => [
  connectionOnPort('app', 1, times.flatMap(event)),
];
const onNewConnections = (event: (at: number) => Partial<ScriptedConnection>) => (times: readonly number[]) =>
  times.map((at, n) => ({ ...connectionOnPort('app', 1 + n), closedAt: at + 0.3, ...event(at) }));
const emptyFetch = (at: number) => fetchExchange(at, {}, {}, { fields: { minBytes: 0 } });

/** Each event writes 10 records, of which the group commits half at once. It commits the rest 3 s after the last event of a burst. */
function burstsOfWrites(times: readonly number[]): ScriptedExchange[] {
  let lag = 0;
  return times.flatMap((at, n) => {
    const logEnd = 10 * n + 10;
    lag += 5;
    const exchanges = [writes(at, 10 * n), commits(at + 0.5, logEnd - lag)];
    if (times[n + 1] === at + 2) return exchanges;

    lag = 0;
    return [...exchanges, commits(at + 3, logEnd)];
  });
}

const scenes: readonly HealthyScene[] = [
  {
    about: 'input for a job with checkpoints',
    code: 'transaction-open',
    mostEvents: 4,
    connections: (times) => jobWithSparseInput(times),
  },
  {
    about: 'a slow response',
    code: 'answers-slow',
    mostEvents: 4,
    connections: onOneConnection((at, n) => ({ ...writes(at, 10 * n), takes: 1.5 })),
  },
  {
    about: 'uneven writes',
    code: 'partition-hot',
    mostEvents: 9,
    connections: onOneConnection((at, n) =>
      produce(at, { 'orders-0': { baseOffset: 20 * n, records: [batch(20)] }, 'orders-1': { baseOffset: n, records: [batch(1)] } }),
    ),
  },
  {
    about: 'a rebalance',
    code: 'group-started-over',
    mostEvents: 5,
    connections: onOneConnection((at, n) => [
      changed(join(at, n + 2), { memberId: 'member-1' }),
      changed(sync(at + 0.1, 'member-1', [0]), { generationId: n + 2 }),
    ]),
  },
  {
    about: 'a lost fetch session',
    code: 'fetch-sessions-lost',
    mostEvents: 2,
    connections: onOneConnection((at) => [inSession(at, 1, errorCodeOf('FETCH_SESSION_ID_NOT_FOUND')), inSession(at + 0.5, 0)]),
  },
  {
    about: 'a few quick polls',
    code: 'fetch-busy-loop',
    mostEvents: 5,
    connections: onOneConnection((at) => range(6).map((poll) => emptyFetch(at + poll / 100))),
  },
  {
    about: 'an unused connection',
    code: 'health-checks',
    mostEvents: 2,
    connections: onNewConnections(() => ({ closedBy: 'client' })),
  },
  {
    about: 'a new connection that the server closes',
    code: 'connection-limit',
    mostEvents: 2,
    connections: onNewConnections(() => ({ closedBy: 'server' })),
  },
  {
    about: 'a run of a tool',
    code: 'connection-churn',
    mostEvents: 9,
    connections: (times, host) => onNewConnections((at) => ({ closedBy: 'client', script: [metadata(at, [[1, host, 9092]])] }))(times),
  },
  {
    about: 'a burst of writes',
    code: 'lag-growing',
    mostEvents: 9,
    connections: (times) => [connectionOnPort('app', 1, burstsOfWrites(times))],
  },
];

async function findingsOf(connections: readonly ScriptedConnection[], seconds: number, host = '10.0.0.1'): Promise<Set<string>> {
  const monitor = connectionOnPort(
    'monitor',
    0,
    [0, seconds].map((at) => metadata(at, [[1, host, 9092]])),
  );
  const findings = await findingsIn([monitor, ...connections]);
  return new Set(findings.map(({ code, severity }) => `${severity} ${code}`));
}

const eventsFrom = (start: number, count: number) => range(count).map((n) => start + 1 + 2 * n);

const scenesByHost = ['10.0.0.1', 'kafka-1.example'].flatMap((host) => scenes.map((scene) => ({ ...scene, host })));

for (const { about, code, mostEvents, connections, host } of scenesByHost) {
  test(`${about} now and then gives no more findings in 24 hours than in one repetition, at ${host}`, async (t) => {
    const periods = fc.integer({ min: 660, max: 7200 });
    const counts = fc.integer({ min: 1, max: mostEvents });
    const property = fc.property(periods, counts, async (period, count) => {
      const once = await findingsOf(connections(eventsFrom(0, count), host), period, host);
      const times = range(Math.floor(DAY / period)).flatMap((n) => eventsFrom(n * period, count));
      const allDay = await findingsOf(connections(times, host), DAY, host);
      return [...allDay].every((finding) => once.has(finding));
    });
    await t.notThrowsAsync(fc.assert(property, { numRuns: 5 }));
  });

  test(`${about} every 2 s for two minutes of a healthy day is ${code}, at ${host}`, async (t) => {
    const times = range(24).flatMap((hour) => eventsFrom(3600 * hour, hour === 12 ? 60 : 1));
    t.regex([...(await findingsOf(connections(times, host), DAY, host))].join(), new RegExp(code));
  });
}

/** A record is written each second, and the group commits every 5 s. Its lag rises evenly to `lag`. */
function fallsBehind(lag: number, seconds: number) {
  const script = range(seconds / 5).flatMap((n) => {
    const highWatermark = 5 * n + 5;
    const committed = highWatermark - Math.floor((lag * 5 * n) / seconds);
    return [reads(5 * n, { offset: 5 * n, count: 5, highWatermark }), commits(5 * n + 0.5, committed)];
  });
  return [connectionOnPort('reader', 1, script)];
}

for (const [lag, seconds, severity] of [
  [25, 2200, null],
  [25, 100, 'notice'],
  [25, 150, 'problem'],
  [400, 2200, 'problem'],
  [400, 20_000, 'problem'],
] as const) {
  test(`a lag of ${lag} s that builds up in ${seconds} s is ${severity ? `a ${severity}` : 'no finding'}`, async (t) => {
    t.deepEqual([...(await findingsOf(fallsBehind(lag, seconds), seconds))], severity ? [`${severity} lag-growing`] : []);
  });
}

test('probes that write a record are no connection churn just because one was skipped', async (t) => {
  const probesAt = (times: readonly number[]) =>
    [8, 9].flatMap((host) =>
      times.map((at, n) => ({ client: `10.0.0.${host}:${5000 * host + n + 1}`, script: [writes(at + host, 10 * (2 * n + host))] })),
    );
  const regular = range(60).flatMap((n) => (n === 30 ? [] : 10 * n));
  const irregular = range(60).map((n) => 10 * n + 5 * (n % 2));
  t.deepEqual([...(await findingsOf(probesAt(regular), 700))], []);
  t.deepEqual([...(await findingsOf(probesAt(irregular), 700))], ['notice connection-churn']);
});

/** More connections than the analysis keeps, 2 s apart. The client closes each. */
function dayOfConnections(payload: Uint8Array, reply?: Uint8Array): Buffer {
  return longCapture((capture) => {
    const { request, response } = metadata(0, [[1, '10.0.0.1', 9092]]);
    const header = { correlationId: 1, clientId: 'app' };
    capture
      .link(2)
      .open()
      .send(0, frame(3, 12, 'request', header, request))
      .send(1, frame(3, 12, 'response', header, response ?? {}));
    for (let second = 0; second < DAY; second += 2) {
      capture.micros += 2e6;
      const link = capture.link().open().send(0, payload);
      if (reply) link.send(1, reply);
      link.close();
    }
  });
}

test('a day of health checks is counted in full, and the result is complete', async (t) => {
  t.like(await findingsIn(dayOfConnections(Buffer.alloc(0))), { length: 1, 0: { code: 'health-checks', count: DAY / 2 } });
});

test('a day of ApiVersions probes is at most a notice', async (t) => {
  const { request, response } = apiVersions(0, 'probe', '1');
  const header = { correlationId: 1, clientId: 'probe' };
  const apiKeys = [0, 1, 3, 18].map((apiKey) => ({ apiKey, minVersion: 0, maxVersion: 4 }));
  const day = dayOfConnections(frame(18, 0, 'request', header, request), frame(18, 0, 'response', header, { ...response, apiKeys }));
  const problems = (await findingsIn(day)).filter(({ severity }) => severity === 'problem');
  t.deepEqual(problems, []);
});

test('if connections with data are dropped, the screen names that limit, also with --redact', async (t) => {
  const file = scratchFile(t, 'day.pcapng', dayOfConnections(Buffer.from('GET / HTTP/1.0\r\n\r\n')));
  const { stdout, code } = await runCli(['summary', '-f', 'table', '--redact', '--fail-on', 'incomplete', file]);
  t.is(code, 4);
  t.regex(stdout, /Beyond a limit of kafka-dissect: .*too many connections/);
});
