import test from 'ava';
import { timeline } from '../../../src/index.ts';
import { captureOf, deleteTopics, describeAll, type ScriptedConnection, type ScriptedExchange } from '../../helpers/lab.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { findingsIn } from '../rules/scene.ts';
import { create } from './topic-lab.ts';

// A new topic has an override of retention.ms, which either CreateTopics asked for or the server added. That is nobody's retention cut.

const [ON_TOPIC, DEFAULT] = [1, 5];
const KEY = 'retention.ms';
const [ONE_DAY, ONE_WEEK] = ['86400000', '604800000'];

const retention = (at: number, value: string, source: number) => describeAll(at, 'topic:orders', [{ key: KEY, value, source }]);
const deletion = deleteTopics(1, { orders: 0 });

const HISTORIES = {
  'a new topic': [],
  'a topic that had the default before it was deleted': [retention(0, ONE_WEEK, DEFAULT), deletion],
  'a topic that had another override before it was deleted': [retention(0, ONE_WEEK, ON_TOPIC), deletion],
};

/** Before version 5, the response lists no configs (KIP-525). */
const unlisted = (wanted = {}) => ({ ...create(4, wanted), version: 4 });
const listed = create(4, {}, { configs: [{ name: KEY, value: ONE_DAY, configSource: ON_TOPIC, readOnly: false, isSensitive: false }] });
const withoutResponse = (creation: ScriptedExchange) => ({ ...creation, response: null });

const REQUESTED = {
  'CreateTopics asked for it': unlisted({ [KEY]: ONE_DAY }),
  'CreateTopics asked for it, and got no response': withoutResponse(unlisted({ [KEY]: ONE_DAY })),
};

const ADDED = {
  'the server added it, and listed it': listed,
  'the server added it, and listed no configs': unlisted(),
  'the server added it, and CreateTopics got no response': withoutResponse(unlisted()),
};

function scene(before: readonly ScriptedExchange[], creation: ScriptedExchange): ScriptedConnection[] {
  return [{ script: [...before, retention(8, ONE_DAY, ON_TOPIC)] }, { client: '10.0.0.9:2', script: [creation] }];
}

async function configFindingsIn(connections: readonly ScriptedConnection[]): Promise<string[]> {
  const codes = (await findingsIn(connections)).map(({ code }) => code);
  return codes.filter((code) => code === 'retention-cut' || code === 'config-changed');
}

for (const [topic, before] of Object.entries(HISTORIES)) {
  for (const [origin, creation] of Object.entries({ ...REQUESTED, ...ADDED }))
    test(`the override of ${topic} is no retention cut if ${origin}`, async (t) => {
      t.deepEqual(await configFindingsIn(scene(before, creation)), []);
    });

  for (const [origin, creation] of Object.entries(REQUESTED))
    test.serial(`the override of ${topic} is not called unexplained if ${origin}`, async (t) => {
      const file = scratchFile(t, 'lab.pcap', captureOf(...scene(before, creation)));
      const text = String((await runInProcess(['timeline', '-f', 'table', '--key', KEY, file], null)).stdout);
      t.regex(text, /86400000/);
      t.notRegex(text, /didn't ask for|not in the capture/);
    });
}

for (const [origin, creation] of Object.entries(ADDED))
  test(`an override that both the old and the new topic have is no change if ${origin}`, async (t) => {
    const connections = scene([retention(0, ONE_DAY, ON_TOPIC), deletion], creation);
    const changes = (await timeline(captureOf(...connections))).filter((row) => row.type === 'history');
    t.deepEqual(changes, []);

    const texts = (await findingsIn(connections)).map(({ text }) => text);
    t.regex(texts.join(), /deleted topic "orders"/);
    t.notRegex(texts.join(), /retention\.ms/);
  });

test('a CreateTopics without a response does not explain the new override of a topic that was not deleted', async (t) => {
  const connections = scene([retention(0, ONE_WEEK, DEFAULT)], withoutResponse(unlisted()));
  t.deepEqual(await configFindingsIn(connections), ['retention-cut']);
});
