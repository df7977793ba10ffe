import test, { type ExecutionContext } from 'ava';
import { apiNames, topicNameApis } from '../../src/protocol/schema/api-keys.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import type { PlanNode } from '../../src/protocol/schema/plan.ts';
import { Schemas } from '../../src/protocol/schema/schemas.ts';
import { changed, range } from '../helpers/group-lab.ts';
import { captureOf, type ScriptedExchange } from '../helpers/lab.ts';
import { beyondPipeMemory } from '../helpers/packings.ts';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { batch, fetchExchange, idOf, produce, topicNames } from '../helpers/traffic-lab.ts';
import { unpackPage } from '../report/incident.ts';

const records = [batch(3)];
const writeById = (at: number, topic = 'orders') => produce(at, { [`${topic}-0`]: { records } }, { version: 13 });
const readByName = (at: number, topic = 'orders') => fetchExchange(at, { [`${topic}-0`]: {} }, { [`${topic}-0`]: { records } });
const updateMetadata: ScriptedExchange = {
  api: 6,
  version: 7,
  at: 2,
  request: {
    controllerId: 1,
    controllerEpoch: 1,
    brokerEpoch: 1,
    topicStates: [{ topicName: 'orders', topicId: idOf('orders'), partitionStates: [] }],
    liveBrokers: [],
  },
  response: { errorCode: 0 },
};

async function printed(t: ExecutionContext, args: readonly string[], script: readonly ScriptedExchange[]): Promise<string> {
  return (await runCli([...args, scratchFile(t, 'a.pcap', captureOf({ script }))])).stdout;
}

const sources = {
  'a later Metadata response': topicNames(2, 'orders'),
  'a later UpdateMetadata request': updateMetadata,
  'an identical batch': readByName(2),
};

for (const [source, naming] of Object.entries(sources)) {
  const script = [writeById(1), naming];

  test(`every view knows a topic name from ${source}`, async (t) => {
    for (const filter of [[], ['--topic', 'orders'], ['--topic', 'ord*']]) {
      t.regex(
        await printed(t, ['traffic', '-f', 'ndjson', ...filter], script),
        /"type":"flow".*"topic":"orders".*"writer"|"writer".*"topic":"orders"/,
      );
      t.regex(await printed(t, ['trace', '-f', 'table', ...filter], script), /Produce orders-0: 3 records/);
      t.regex(await printed(t, ['--api', 'Produce', '-f', 'line', ...filter], script), /Produce orders-0: 3 records/);
      t.regex(await printed(t, ['--api', 'Produce', '-f', 'tree', ...filter], script), /TopicId .*orders/);
      const { exchanges, steps } = unpackPage(await printed(t, ['report', ...filter], script)).report;
      for (const listed of [exchanges, steps]) t.regex(JSON.stringify(listed), /orders-0: 3 records/);
    }
    t.regex(await printed(t, ['show', '1', '--api', 'Produce', '-f', 'ndjson'], script), /"topicIdName":"orders"/);
  });

  test(`-w and summary choose exchanges by a topic name from ${source}`, async (t) => {
    const extract = scratchFile(t, 'extract.pcapng', new Uint8Array());
    await printed(t, ['--api', 'Produce', '--topic', 'orders', '-w', extract], script);
    t.regex((await runCli(['--api', 'all', '-f', 'line', extract])).stdout, /^.* Produce .*3 records.*\n$/);
    t.regex(await printed(t, ['summary', '--topic', 'orders', '-f', 'ndjson'], script), /"apiName":"Produce"/);
  });
}

// Reading ahead skips the requests with topic ids while every topic name has an id.
for (const [order, script] of Object.entries({
  'by id first': [writeById(2), readByName(3)],
  'by name first': [readByName(3), writeById(4)],
})) {
  test(`a name is inferred late in a capture, from a batch that is seen ${order}`, async (t) => {
    const idle = range(300).map(() => fetchExchange(1, { 'audit-0': {} }, {}, { version: 13 }));
    const earlierRead = fetchExchange(1.5, { 'orders-0': {} }, { 'orders-0': {} });
    t.regex(await printed(t, ['--api', 'Produce', '-f', 'line'], [...idle, earlierRead, ...script]), /Produce orders-0: 3 records/);
  });
}

const knownTraffic = [topicNames(0, 'audit'), ...range(5000).map(() => fetchExchange(1, { 'audit-0': {} }, {}))];
const oldMetadata = { ...topicNames(2, 'orders'), version: 7 };
const idleRead = fetchExchange(2, { 'orders-0': {} }, { 'orders-0': {} });

for (const [clue, script] of Object.entries({
  'one request after a Metadata response without ids': [oldMetadata, idleRead],
  'thirteen requests': range(13).map(() => idleRead),
})) {
  test(`after thousands of requests for a known topic, ${clue} can start the inference of a name`, async (t) => {
    const args = ['--api', 'Produce', '-f', 'line'];
    t.regex(await printed(t, args, [...knownTraffic, ...script, writeById(3), readByName(4)]), /Produce orders-0: 3 records/);
  });
}

test('a name is not inferred from a batch if later traffic contradicts it', async (t) => {
  // More than one piece of the file, so that reading ahead could pause.
  const filler = range(50).map(() => topicNames(3, 'x'.repeat(30_000)));
  const script = [writeById(1), readByName(2), ...filler, readByName(4, 'audit')];
  t.regex(await printed(t, ['--api', 'Produce', '-f', 'line'], script), new RegExp(`Produce ${idOf('orders')}-0`));
});

test('a filter by name finds both ids of a topic that was created again', async (t) => {
  const topic = { errorCode: 0, name: 'orders', topicId: idOf('second'), isInternal: false, partitions: [], topicAuthorizedOperations: 0 };
  const renamed = changed(topicNames(3), {}, { topics: [topic] });
  const filler = range(50).map(() => topicNames(2, 'x'.repeat(30_000)));
  const script = [topicNames(0, 'orders'), writeById(1, 'second'), ...filler, renamed];
  t.regex(await printed(t, ['--api', 'Produce', '--topic', 'orders', '-f', 'ndjson'], script), /"topicIdName":"orders"/);
});

test('trace warns of the exchanges that its topic filter leaves out for want of a name', async (t) => {
  const args = ['trace', '--topic', 'orders', '-f', 'table'];
  const input = beyondPipeMemory(captureOf({ script: [writeById(1), topicNames(2, 'orders')] }));
  const pipe = await spawnCli([...args, '-'], { input });
  t.regex(pipe.stderr, new RegExp(`could not judge 1 exchange,.* add "topic:${idOf('orders')}"`));
  const file = await runCli([...args, scratchFile(t, 'a.pcap', captureOf({ script: [writeById(1), writeById(2)] }))]);
  t.regex(file.stderr, /could not judge 2 exchanges, whose topic ids had no name/);
});

test('topicNameApis lists the APIs with a struct that has the id and the name of a topic', (t) => {
  const schemas = new Schemas();
  schemas.add(messages);
  const hasBoth = ({ fields }: PlanNode) => ['topicId', 'topicName'].every((wanted) => fields.some(({ role }) => role === wanted));
  const plansOf = (api: number) =>
    range(30).flatMap((version) => [schemas.plan(api, version, 'request'), schemas.plan(api, version, 'response')]);
  t.deepEqual(
    [...topicNameApis],
    [...apiNames.keys()].filter((api) => plansOf(api).some((plan) => plan?.nodes.some(hasBoth))),
  );
});
