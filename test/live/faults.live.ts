import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { seedsFromEnvironment } from '../configs/simulation/series.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { Brokers } from './faults/brokers.ts';
import { mismatchesOf } from './faults/checker.ts';
import { Clients } from './faults/clients.ts';
import { falseStatementsIn } from './faults/false-statements.ts';
import { Recorder } from './faults/recorder.ts';
import { capturePath, provenLost, type Truth, truthPath, VIEWS } from './faults/truth.ts';
import { capturesOf } from './faults/views.ts';
import { whyNotLive } from './proof.ts';
import { stopAll } from './running.ts';

// Injects random faults into three real brokers, and compares our rows with the clients' logs and the final partition logs.

/** Loses records in an election, moves a replica, deletes records, creates a topic again and kills a broker. It is short because no broker restarts. */
const DEFAULT_SEED = 69_909;
/** An overloaded machine can fence a healthy broker or drop packets. Only the recording is then repeated, never a failed check. */
const MAX_RECORDINGS = 3;

const keptFolder = process.env['FAULT_RECORDINGS'] || null;
const keptFiles = keptFolder !== null && existsSync(keptFolder) ? readdirSync(keptFolder) : [];
const keptSeeds = keptFiles.filter((name) => name.endsWith('.truth.json')).map((name) => Number.parseInt(name, 10));
const whyNotRecorded = whyNotLive();
let clients: Clients | undefined;
let brokers: Promise<Brokers> | undefined;

test.after.always(async () => {
  await brokers?.then((started) => started.kill()).finally(stopAll);
});

for (const seed of seedsFromEnvironment('FAULT_SEEDS') ?? (keptSeeds.length > 0 ? keptSeeds : [DEFAULT_SEED])) {
  const why = keptSeeds.includes(seed) ? null : whyNotRecorded;
  const live = why === null ? test.serial : test.skip;
  live(`the rows of three real brokers are true after the faults of seed ${seed}${why === null ? '' : ` (skipped: ${why})`}`, async (t) => {
    t.timeout(20 * 60_000);
    const folder = keptFolder ?? scratchFolder(t);
    if (!keptSeeds.includes(seed)) await record(t, folder, seed);
    const truth: Truth = JSON.parse(readFileSync(truthPath(folder, seed), 'utf8'));
    t.log(`${truth.sent.length} records sent, at least ${provenLost(truth.sent)} lost`);
    if (seed === DEFAULT_SEED) t.true(provenLost(truth.sent) > 0);
    const mismatches: string[] = [];
    for (const view of VIEWS)
      for (const text of await mismatchesOf(truth, capturePath(folder, seed, view), view)) mismatches.push(`${view}: ${text}`);
    for (const capture of await capturesOf(folder, seed))
      for (const text of await falseStatementsIn(truth, capture)) mismatches.push(`${capture.name}: ${text}`);
    t.deepEqual(mismatches, [], truth.events.join('\n'));
  });
}

async function record(t: ExecutionContext, folder: string, seed: number): Promise<void> {
  mkdirSync(folder, { recursive: true });
  clients ??= new Clients();
  brokers ??= Brokers.start();
  for (let attempt = 1; ; attempt++) {
    const recorder = new Recorder(await brokers, clients, folder, seed);
    try {
      return await recorder.record();
    } catch (error) {
      if (attempt === MAX_RECORDINGS) throw error;
      t.log(`recording again after ${error}`);
    }
  }
}
