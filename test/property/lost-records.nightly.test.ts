// A simulated partition goes through leader changes, restarts and deletions. What a capture of it says is compared with the final log.

import test from 'ava';
import { ordersMetadata } from '../helpers/cluster-lab.ts';
import { captureOf, type ScriptedConnection, type ScriptedExchange } from '../helpers/lab.ts';
import { fc } from '../helpers/seeded.ts';
import { strictSummary } from '../helpers/strict-summary.ts';
import { batch, idOf, produce } from '../helpers/traffic-lab.ts';

const NOW = 1_700_000_000_000;
const NOT_LEADER = 6;
const BROKERS = [1, 2, 3];

const steps = fc.array(
  fc.record({
    /** `move` and `kill` lose what the followers lack, `unclean` and `wipe` also replicated records. */
    fault: fc.constantFrom('move', 'move', 'kill', 'unclean', 'wipe', 'recreate'),
    /** How many batches the next leader lacks, and which of the other brokers it is. */
    behind: fc.nat(4),
    successor: fc.nat(1),
    /** Which producer writes each batch before the fault. Producer 2 is not captured. */
    writers: fc.array(fc.nat(2), { minLength: 1, maxLength: 12, size: 'max' }),
  }),
  { minLength: 1, maxLength: 5 },
);
const plans = fc.record({ acks: fc.constantFrom(1, -1), isIdempotent: fc.boolean(), steps });
type Plan = typeof plans extends fc.Arbitrary<infer Value> ? Value : never;

interface Batch {
  readonly offset: number;
  readonly records: number;
  readonly isCaptured: boolean;
}

/** Runs a plan. Returns the connections of the captured producers, and how many of their acknowledged records were lost, or deleted with the topic. */
function simulate({ acks, isIdempotent, steps }: Plan) {
  const connections: { broker: number; closedBy: 'server' | null; script: ScriptedExchange[] }[] = [];
  const open = new Map<string, (typeof connections)[number]>();
  const log: Batch[] = [];
  let [time, leader, leaderEpoch, generation, lost, deleted] = [10, 1, 0, 0, 0, 0];

  function send(writer: number, broker: number, exchange: ScriptedExchange): void {
    const connection = open.get(`${writer} ${broker}`) ?? { broker, closedBy: null, script: [] };
    if (connection.script.length === 0) connections.push(connection);
    open.set(`${writer} ${broker}`, connection);
    connection.script.push({ ...exchange, at: time, clientId: `writer-${writer}`, correlationId: connection.script.length });
    time += 0.25;
  }
  function list(): void {
    const listing = ordersMetadata(0, { leaderId: leader, leaderEpoch });
    const topics = ((listing.response?.['topics'] ?? []) as object[]).map((topic) => ({ ...topic, topicId: idOf(`orders${generation}`) }));
    send(0, leader, { ...listing, response: { ...listing.response, topics } });
  }
  function write(writer: number, errorCode = 0): void {
    const last = log.at(-1);
    const [offset, records] = [last ? last.offset + last.records : 0, 1 + (log.length % 3)];
    const sequence = isIdempotent && acks === -1 ? { producerId: writer, sequence: time * 40 } : {};
    const sent = { records: [batch(records, { timestamp: NOW + time * 1000, ...sequence })], baseOffset: offset, errorCode };
    if (errorCode === 0) log.push({ offset, records, isCaptured: writer < 2 });
    if (writer < 2) send(writer, leader, produce(0, { 'orders-0': sent }, { acks }));
  }

  for (const { fault, behind, successor, writers } of steps) {
    list();
    for (const writer of writers) write(writer);
    if (leaderEpoch === 0) time += 6;
    if (fault === 'move' || fault === 'recreate') write(0, NOT_LEADER);
    else for (const [key, connection] of open) if (connection.broker === leader && open.delete(key)) connection.closedBy = 'server';
    // The clocks differ by less than a restart takes, and by less than a new topic's first epoch lasts.
    if (fault !== 'move') time += 6;
    const isReplicated = acks === -1 && (fault === 'move' || fault === 'kill');
    const gone = log.splice(fault === 'wipe' || fault === 'recreate' ? 0 : Math.max(0, log.length - (isReplicated ? 0 : behind)));
    const goneRecords = gone.reduce((sum, { records, isCaptured }) => sum + (isCaptured ? records : 0), 0);
    if (fault !== 'recreate') lost += goneRecords;
    else [deleted, generation] = [deleted + goneRecords, generation + 1];
    leaderEpoch = fault === 'recreate' ? 0 : leaderEpoch + 1;
    if (fault !== 'wipe') leader = BROKERS.filter((each) => each !== leader)[successor] as number;
  }
  list();
  for (const writer of [0, 1, 0]) write(writer);
  return { connections, lost, deleted };
}

/** What a capture lacks, and by how many seconds the clock at each broker is off. The captures of the brokers are merged into one file. */
interface View {
  readonly hasMetadata: boolean;
  readonly missing: readonly number[];
  readonly startsAt: number;
  readonly clocks: readonly number[];
}
const PERFECT: View = { hasMetadata: true, missing: [], startsAt: 0, clocks: [0, 0, 0] };

async function claimedLosses(plan: Plan, { hasMetadata, missing, startsAt, clocks }: View): Promise<number> {
  const connections = simulate(plan).connections.flatMap(({ broker, closedBy, script }, index): ScriptedConnection | [] => {
    const seen = script
      .filter(({ api, at }) => (hasMetadata || api === 0) && at >= startsAt && !missing.includes(at * 4))
      .map((each) => ({ ...each, at: each.at + (clocks[broker - 1] ?? 0) }));
    return seen.length === 0 ? [] : { client: `10.0.0.9:${40_000 + index}`, server: `10.0.0.${broker}:9092`, closedBy, script: seen };
  });
  if (connections.length === 0) return 0;
  const rows = await strictSummary(captureOf(...connections));
  return rows.reduce((sum, row) => sum + (row.type === 'finding' && row.code === 'records-lost' ? row.count : 0), 0);
}

test('a perfect capture of all producers shows every lost record of a simulated log', async (t) => {
  const withoutHidden = (step: Plan['steps'][number]) => ({ ...step, writers: step.writers.map((writer) => writer % 2) });
  await fc.assert(
    fc.property(plans, async (given) => {
      const plan = { ...given, steps: given.steps.filter(({ fault }) => fault !== 'recreate').map(withoutHidden) };
      const [claimed, { lost }] = [await claimedLosses(plan, PERFECT), simulate(plan)];
      return claimed === lost;
    }),
    { numRuns: 150 },
  );
  t.pass();
});

const step = (fault: Plan['steps'][number]['fault'], ...writers: number[]) => ({ fault, behind: 0, successor: 0, writers });

test("no record is lost if a new topic's first batch happens to continue the offsets that its leader had in the old topic", async (t) => {
  const plan: Plan = {
    acks: 1,
    isIdempotent: false,
    steps: [step('unclean', 0), step('recreate', 0), step('move', 2, 0), step('move', 0)],
  };
  t.is(await claimedLosses(plan, PERFECT), 0);
});

test("a record from before the topic's id was first listed is not lost when the topic is created again", async (t) => {
  const plan: Plan = { acks: 1, isIdempotent: false, steps: [step('kill', 0, 0, 0, 0), step('recreate', 0), step('move', 0)] };
  t.is(await claimedLosses(plan, { ...PERFECT, startsAt: 11 }), 0);
});

test('a degraded capture never shows more lost records than a simulated log has', async (t) => {
  const views = fc.record({
    hasMetadata: fc.boolean(),
    missing: fc.array(fc.integer({ min: 40, max: 200 }), { maxLength: 8 }),
    startsAt: fc.integer({ min: 8, max: 14 }),
    clocks: fc.array(fc.constantFrom(0, 0, 2, 5), { minLength: 3, maxLength: 3 }),
  });
  await fc.assert(
    fc.property(plans, views, async (plan, view) => {
      // Only Metadata tells a new topic from a loss that has a cause in the capture: acks=1, or a broker that stopped.
      const hasCause = plan.acks === 1 || plan.steps.some(({ fault }) => fault !== 'move' && fault !== 'recreate');
      const isAmbiguous = hasCause && !(view.hasMetadata && view.missing.length === 0);
      const [claimed, { lost, deleted }] = [await claimedLosses(plan, view), simulate(plan)];
      return claimed <= lost + (isAmbiguous ? deleted : 0);
    }),
    { numRuns: 300 },
  );
  t.pass();
});
