import { commitsAll, keepsUp, writes } from '../helpers/consumer-lab.ts';
import { exchangeSteps } from '../helpers/crowd.ts';
import { heartbeat, range } from '../helpers/group-lab.ts';
import type { ScriptedExchange } from '../helpers/lab.ts';
import { type Link, LongCapture } from '../helpers/long-capture.ts';
import { batch, commit, fetchExchange, produce } from '../helpers/traffic-lab.ts';

export const SECONDS = 400;
/** From this second on, the group `billing` makes no progress, and `mailer` connects for each write. */
const INCIDENTS_AT = 300;
export const MAILER_CONNECTIONS = SECONDS - INCIDENTS_AT;

/** What short-lived client number `index` does. */
export type Run = (capture: LongCapture, index: number) => void;

function talk(link: Link, clientId: string, script: readonly ScriptedExchange[], firstId = 1): Link {
  for (const [at, scripted] of script.entries()) for (const step of exchangeSteps(scripted, firstId + at, () => clientId)) step(link, 0);
  return link;
}

const click = produce(0, { 'clicks-0': { records: [batch(1)] } });

export const uuid = (index: number) => `${index.toString(16).padStart(8, '0')}-aaaa-4bbb-8ccc-0123456789ab`;

export function producerRun(idOf: (index: number) => string): Run {
  return (capture, index) => talk(capture.link(100).open(), idOf(index), [click]).close();
}

/** Each run has its own client id, group and topic. */
export const jobRun: Run = (capture, index) => {
  const places = Object.fromEntries(range(20).map((at) => [`topic${index}-${at}`, { committedOffset: 0, highWatermark: 0 }]));
  talk(capture.link(100).open(), `job${index}`, [fetchExchange(0, places, places), commit(0, `group${index}`, places)]).close();
};

/** Short-lived clients beside a producer and a consumer whose connections are older than the capture. */
export function* withShortLivedClients(runsPerSecond: number, run: Run): Generator<Buffer> {
  const capture = new LongCapture();
  const writer = capture.link(1);
  const reader = capture.link(2);
  for (const second of range(SECONDS)) {
    capture.micros = second * 1e6;
    const isHealthy = second < INCIDENTS_AT;
    talk(writer, 'till', [writes(0, 10 * second)], second + 1);
    talk(reader, 'reader', [keepsUp(second), heartbeat(0), isHealthy ? commitsAll(second) : heartbeat(0)], 3 * second + 1);
    if (!isHealthy) talk(capture.link(3).open(), 'mailer', [click]).close();
    for (const at of range(runsPerSecond)) {
      capture.micros += Math.floor(900_000 / runsPerSecond);
      run(capture, second * runsPerSecond + at);
    }
    yield capture.take();
  }
}
