import test, { type ExecutionContext } from 'ava';
import { diff } from '../../src/index.ts';
import { isSameValue } from '../../src/protocol/schema/config-verdicts.ts';
import { findingsIn } from '../analysis/rules/scene.ts';
import { alter, captureOf, describeConfigs, type ScriptedExchange } from '../helpers/lab.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { commandsIn } from './advice/follow-advice.ts';
import { OPERATIONS } from './simulation/cluster.ts';
import { Source } from './simulation/keys.ts';
import { outputOf } from './simulation/output.ts';

const POLICY = 'cleanup.policy';
const TOPIC = 'topic:orders';

const read = (at: number, key: string, value: string, resource = TOPIC) =>
  describeConfigs(at, resource, [{ key, value, source: resource === TOPIC ? Source.topic : Source.broker }], { keys: [key] });
const write = (at: number, operation: (typeof OPERATIONS)[number], key: string, value: string, resource = TOPIC) =>
  alter(at, resource, [[key, OPERATIONS.indexOf(operation), value]]);
const fileOf = (t: ExecutionContext, ...script: ScriptedExchange[]) => scratchFile(t, 'a.pcap', captureOf({ script }));
const harmIn = async (...script: ScriptedExchange[]) => (await findingsIn([{ script }])).find(({ code }) => code === 'safety-lowered');

const PAIRS = [
  ['broker:1', 'broker.rack', '01', '1', false],
  ['broker:1', 'broker.rack', 'TRUE', 'true', false],
  ['broker:1', 'broker.rack', 'a, b', 'a,b', false],
  ['broker:1', 'num.io.threads', '08', '8', true],
  ['broker:1', 'listener.name.internal.max.connections', '+5', '5', true],
  [TOPIC, 'vendor.tier', '1.0', '1', false],
  [TOPIC, 'compression.type', ' lz4', 'lz4', true],
  [TOPIC, 'retention.ms', '9223372036854775807', '9223372036854775806', false],
  [TOPIC, 'min.cleanable.dirty.ratio', '.50', '5.0E-1', true],
  [TOPIC, 'preallocate', 'TRUE', 'true', true],
  [TOPIC, POLICY, 'delete , compact', 'compact,delete', true],
] as const;

for (const [resource, key, before, after, isSame] of PAIRS) {
  test.serial(`all views say that ${key} from "${before}" to "${after}" is ${isSame ? 'no' : 'a'} change`, async (t) => {
    const file = fileOf(t, read(1, key, before, resource), read(100, key, after, resource));
    const { history, changes, list } = await outputOf(file);
    const differences = await diff(file, { left: '@+50s', right: '@+200s' });

    const counts = [history, changes, list.entries, differences].map(({ length }) => length);
    t.deepEqual(counts, Array(4).fill(isSame ? 0 : 1));
    t.is(isSameValue(key, before, after), isSame);
  });
}

test.serial("a response in another spelling confirms the write of a vendor's key", async (t) => {
  const key = 'vendor.tier.enable';
  const { history } = await outputOf(fileOf(t, read(1, key, 'false'), write(50, 'SET', key, 'TRUE'), read(100, key, 'true')));

  t.is(history.length, 1);
  t.like(history[0], { to: { value: 'true' }, effect: 'changed', evidence: ['accepted', 'described'] });
});

test.serial('a finding spells a string as it was described', async (t) => {
  const script = [read(1, 'broker.rack', '01', 'broker:1'), read(100, 'broker.rack', '1', 'broker:1')];
  const texts = (await findingsIn([{ script }])).map(({ text }) => text);
  t.regex(texts.join('\n'), /from 01 to 1/);
});

const SUBTRACTIONS = {
  'is an undo if the item was written without spaces': [[write(50, 'SET', POLICY, 'compact,delete')], true],
  'is an undo if the item was appended': [[write(50, 'APPEND', POLICY, 'delete')], true],
  'is no undo if the item was written with a space': [[write(50, 'SET', POLICY, 'compact, delete')], false],
  'is no undo if the item was written twice': [[write(50, 'SET', POLICY, 'delete,compact,delete')], false],
  'is no known undo if the item was only described': [[], false],
} as const;

for (const [title, [writes, isUndo]] of Object.entries(SUBTRACTIONS)) {
  test.serial(`SUBTRACT ${title}`, async (t) => {
    const subtraction = write(200, 'SUBTRACT', POLICY, 'delete');
    const finding = await harmIn(read(1, POLICY, 'compact'), ...writes, read(100, POLICY, 'compact,delete'), subtraction);

    t.is(finding?.title?.endsWith('(later undone)'), isUndo);
    t.deepEqual(commandsIn(finding), isUndo ? [] : [`--topic orders --add-config ${POLICY}=compact`]);
  });
}

test.serial('a response shows the result of a SUBTRACT, but not one from a lagging broker', async (t) => {
  const policies = [read(100, POLICY, 'compact,delete'), write(200, 'SUBTRACT', POLICY, 'delete'), read(200.1, POLICY, 'compact,delete')];
  const { history } = await outputOf(fileOf(t, ...policies, read(203, POLICY, 'compact')));

  t.deepEqual(
    history.map(({ from, to }) => [from.value, to.value]),
    [['compact,delete', 'compact']],
  );
});

test.serial('the advice sets an old value that was written with spaces', async (t) => {
  const finding = await harmIn(write(1, 'SET', POLICY, ' compact'), write(5000, 'SET', POLICY, 'delete'));
  t.deepEqual(commandsIn(finding), [`--topic orders --add-config ${POLICY}=compact`]);
});
