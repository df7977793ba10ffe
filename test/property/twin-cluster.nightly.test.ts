import test from 'ava';
import { hostOf, portOf } from '../../src/base/text/endpoint.ts';
import { traffic } from '../../src/index.ts';
import { scenes } from '../analysis/rules/scenes.ts';
import { captureOf, metadata, type Raw, type ScriptedConnection, type ScriptedExchange } from '../helpers/lab.ts';
import { strictSummary } from '../helpers/strict-summary.ts';
import { sweep } from '../helpers/sweep.ts';

// Two busy clusters in one capture stay apart, however alike they are. Each scene is read beside its twin: a copy with other addresses,
// cluster id and topic ids, but with the same names, node ids, member ids and producer ids.

const [CLIENT, SERVER] = ['10.0.0.9:40000', '10.0.0.1:9092'];
const LATER_SECONDS = 0.7;
/** The lab derives TCP sequence numbers from the client's port. With the same ones, the twin would be taken for a copy behind a NAT. */
const PORT_SHIFT = 3001;

const isExchange = (scripted: ScriptedExchange | Raw): scripted is ScriptedExchange => 'api' in scripted;
const otherHost = (host: string) => host.replace(/^(10|192)\.\d+\./, '$1.55.');

/** Makes each server that responds report a cluster id at the start, unless the scene has cluster ids of its own at that server. */
function identified(connections: readonly ScriptedConnection[]): ScriptedConnection[] {
  const serversWith = (has: (exchange: ScriptedExchange) => unknown) =>
    new Set(connections.filter(({ script }) => script.filter(isExchange).some(has)).map(({ server = SERVER }) => server));
  const known = serversWith(({ response }) => response?.['clusterId'] && response['clusterId'] !== 'cluster-a');
  const asked = [...serversWith(({ response }) => response)].filter((server) => !known.has(server));
  return [...connections, ...asked.map((server, index) => ({ client: `10.0.9.9:${30_000 + index}`, server, script: [metadata(-1, [])] }))];
}

/** A message, or a part of one, as the twin sends it. */
function twinValue(value: unknown, key = ''): unknown {
  if (Array.isArray(value)) return value.map((each) => twinValue(each));
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, twinValue(each, name)]));
  if (typeof value !== 'string') return value;
  if (key === 'topicId' && !/^A+$/.test(value)) return Buffer.from(value, 'base64url').reverse().toString('base64url');
  return key === 'clusterId' ? `twin-${value}` : key === 'host' ? otherHost(value) : value;
}

function twinOf({ client = CLIENT, server = SERVER, closedAt, script, ...rest }: ScriptedConnection): ScriptedConnection {
  return {
    ...rest,
    client: `${otherHost(hostOf(client))}:${Number(portOf(client)) + PORT_SHIFT}`,
    server: otherHost(server),
    ...(closedAt !== undefined && { closedAt: closedAt + LATER_SECONDS }),
    script: script.map((each) => ({ ...(isExchange(each) ? (twinValue(each) as ScriptedExchange) : each), at: each.at + LATER_SECONDS })),
  };
}

/** What must add up over clusters: the count of each kind of finding, and the rows of topics, lags and rebalances. */
async function totalsOf(connections: readonly ScriptedConnection[]): Promise<Record<string, number>> {
  const capture = captureOf(...connections);
  const rows = [...(await strictSummary(capture)), ...(await traffic(capture))];
  // This finding is about the capture as a whole.
  const findings = rows.filter((row) => row.type === 'finding').filter(({ code }) => code !== 'capture-incomplete');
  const totals: Record<string, number> = {};
  const add = (key: readonly unknown[], count = 1) => {
    totals[key.join(' ')] = (totals[key.join(' ')] ?? 0) + count;
  };
  for (const { severity, code, count, causedBy } of findings)
    add([severity, code, findings.find(({ id }) => id === causedBy)?.code], count);
  for (const row of rows) {
    if (row.type === 'topic') add([row.type, row.records, row.recordsAborted, row.bytesConsumed]);
    if (row.type === 'lag') add([row.type, row.group, row.partition, row.committed, row.lag]);
    if (row.type === 'rebalance') add([row.type, row.group, row.generation, row.members.length]);
  }
  return totals;
}

/** In these, no packet is sent while a request is pending. At two brokers at once, that looks like an interruption of the capture. */
const NOT_BUSY = new Set([
  "answer-overdue: unlike a request behind the client's own long poll",
  'answer-overdue: after a loss on another connection, unlike during one',
  'rebalance-slow: it is still waiting when the capture ends',
]);

for (const { code, about, trigger } of sweep(scenes)) {
  if (!Array.isArray(trigger) || NOT_BUSY.has(`${code}: ${about}`)) continue;
  test.serial(`a busy twin cluster doubles each result, and adds no other: ${code}: ${about}`, async (t) => {
    const original = identified(trigger);
    const doubled = Object.entries(await totalsOf(original)).map(([key, total]) => [key, 2 * total]);
    t.deepEqual(await totalsOf([...original, ...original.map(twinOf)]), Object.fromEntries(doubled));
  });
}
