import test from 'ava';
import { summary } from '../../../../src/index.ts';
import { consumerConnection, everySecond, keepsUp } from '../../../helpers/consumer-lab.ts';
import { changed, connectionOnPort, heartbeat, range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedExchange } from '../../../helpers/lab.ts';
import { fetchExchange } from '../../../helpers/traffic-lab.ts';

interface Throttling {
  /** The time between two requests. */
  readonly everySeconds?: number;
  /** The time from a request to its response. A Fetch allows a wait of 0.5 s. */
  readonly takes?: number;
  readonly throttleTimeMs?: number;
  readonly maxWaitMs?: number;
}

/** Fetch requests in the given seconds, whose responses a quota has emptied. */
function throttled(from: number, to: number, { everySeconds = 4, takes = 0.002, throttleTimeMs = 3900, maxWaitMs = 500 }: Throttling = {}) {
  return range(Math.ceil((to - from) / everySeconds)).map((index) =>
    changed(fetchExchange(from + index * everySeconds, { 'orders-0': {} }, {}, { takes }), { maxWaitMs }, { throttleTimeMs }),
  );
}

/** The client asks again at once, so each request also waits for the previous throttle time of 3 s. */
const muted = (heldSeconds: number) =>
  throttled(1, 60, { everySeconds: 3.001 + heldSeconds, takes: 3 + heldSeconds, throttleTimeMs: 3000 });
const workingQuota = range(5).flatMap((turn) => [keepsUp(12 * turn), ...throttled(12 * turn + 1, 12 * turn + 12)]);

const CASES: [consumer: string, fetches: ScriptedExchange[], severity: string, progress: string][] = [
  ['gets only empty responses at once', throttled(1, 60), 'problem', 'no-progress'],
  ['gets them as soon as its connection is unmuted', muted(0.002), 'problem', 'no-progress'],
  ['is throttled once, for minutes', throttled(1, 2, { throttleTimeMs: 130_000 }), 'problem', 'no-progress'],
  ['gets records again after 40 s', [...throttled(1, 41), ...everySecond(18, (n) => keepsUp(n + 42))], 'problem', 'unknown'],
  ['has been throttled for only 20 s', throttled(40, 60), 'notice', 'unknown'],
  ['gets records once in each quota window', workingQuota, 'notice', 'unknown'],
  ['is idle, and waits in full for each response', throttled(1, 60, { everySeconds: 4.5, takes: 0.501 }), 'notice', 'unknown'],
  ['is idle, and waits in full once its connection is unmuted', muted(0.501), 'notice', 'unknown'],
  ['polls without letting the broker wait', throttled(1, 60, { maxWaitMs: 0 }), 'notice', 'unknown'],
  ['pauses long after each throttle time', throttled(1, 60, { everySeconds: 19 }), 'notice', 'unknown'],
];

for (const [consumer, fetches, severity, progress] of CASES)
  test(`the throttling of a consumer that ${consumer} is a ${severity}`, async (t) => {
    const member = consumerConnection(range(20).map((n) => heartbeat(3 * n + 3)));
    const fetcher = connectionOnPort('reader', 1, fetches);
    const rows = await summary(captureOf({ ...member, closedBy: null }, { ...fetcher, closedBy: null }));

    const findings = rows.filter((row) => row.type === 'finding').filter(({ code }) => code === 'throttled');
    t.deepEqual([...new Set(findings.map((row) => row.severity))], [severity]);
    t.like(
      rows.find((row) => row.type === 'group'),
      { progress },
    );
  });

test('a throttle time that outlasts the connection is no halt', async (t) => {
  const fetcher = connectionOnPort('reader', 1, throttled(1, 2, { throttleTimeMs: 130_000 }));
  const rows = await summary(captureOf({ ...fetcher, closedBy: 'client', closedAt: 5 }, connectionOnPort('other', 2, [heartbeat(60)])));

  t.like(
    rows.find((row) => row.type === 'finding' && row.code === 'throttled'),
    { severity: 'notice' },
  );
});
