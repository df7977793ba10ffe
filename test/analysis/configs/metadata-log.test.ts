import test from 'ava';
import type { ChangeRow } from '../../../src/contract/rows.ts';
import { timeline } from '../../../src/index.ts';
import { configRecord, type PlainRecord, recordBatch } from '../../helpers/record-batch.ts';
import { alter, captureOf, describe, replaceAll, type ScriptedConnection, type ScriptedExchange, timeAt } from '../lab.ts';

const TOPIC = 2;
const METADATA_TOPIC = 'AAAAAAAAAAAAAAAAAAAAAQ';

/** A broker fetches the log: batches, each written at a second of the capture. */
function fetched(
  at: number,
  clientId: string,
  ...batches: readonly (readonly [offset: number, second: number, ...records: PlainRecord[]])[]
): ScriptedExchange {
  const records = batches.map(([offset, second, ...all]) => Buffer.from(recordBatch(offset, Date.parse(timeAt(second)), all), 'base64'));
  return {
    api: 1,
    version: 13,
    at,
    clientId,
    request: {
      ...{ replicaId: 2, maxWaitMs: 500, minBytes: 0, maxBytes: 1 << 20, isolationLevel: 0, sessionId: 0, sessionEpoch: -1 },
      ...{ topics: [{ topicId: METADATA_TOPIC, partitions: [] }], forgottenTopicsData: [], rackId: '' },
    },
    response: {
      ...{ throttleTimeMs: 0, errorCode: 0, sessionId: 0 },
      responses: [
        {
          topicId: METADATA_TOPIC,
          partitions: [
            {
              ...{ partitionIndex: 0, errorCode: 0, highWatermark: 9, lastStableOffset: -1, logStartOffset: 0 },
              ...{ abortedTransactions: null, preferredReadReplica: -1, records: Buffer.concat(records).toString('base64') },
            },
          ],
        },
      ],
    },
  };
}

async function changesIn(...connections: readonly ScriptedConnection[]): Promise<ChangeRow[]> {
  return (await timeline(captureOf(...connections))).filter((row) => row.type === 'change');
}

const retention = (value: string | null) => configRecord(TOPIC, 'orders', 'retention.ms', value);

test('each change of a config in the metadata log is told, with its time and the request that made it', async (t) => {
  const changes = await changesIn(
    { client: '10.0.0.7:41000', script: [alter(5, 'topic:orders', [['retention.ms', 0, '60000']], { clientId: 'admin', takes: 0.01 })] },
    {
      client: '10.0.0.2:42000',
      script: [fetched(9, 'raft-client-2', [3, 1, retention('1000')], [4, 5.005, retention('60000')], [5, 7, retention(null)])],
    },
  );
  t.deepEqual(
    changes.map(({ from, to, by }) => [from.value, to.value, by.map(({ clientId, value }) => `${clientId} ${value}`)]),
    [
      [null, '1000', []],
      ['1000', '60000', ['admin 60000']],
      ['60000', null, []],
    ],
  );
  t.is(changes[1]?.notBefore?.slice(0, 23), timeAt(5.005).slice(0, 23));
});

test('a record that several brokers fetch is one change, whatever their client ids', async (t) => {
  const changes = await changesIn(
    { client: '10.0.0.2:42000', script: [fetched(2, 'raft-client-2', [3, 1, retention('1000')])] },
    { client: '10.0.0.3:42000', script: [fetched(3, 'raft-client-3', [3, 1, retention('1000')])] },
    { client: '10.0.0.4:42000', script: [fetched(4, 'observer', [8, 1, retention('5')])] },
  );
  t.is(changes.length, 2);
});

test('a password in the metadata log is not shown', async (t) => {
  const password = configRecord(4, '1', 'ssl.keystore.password', 'made-up');
  const changes = await changesIn({ script: [fetched(2, 'raft-client-2', [3, 1, password])] });
  t.is(changes.length, 1);
  t.notRegex(JSON.stringify(changes), /made-up/);
});

test('configs of a snapshot are what later changes begin from', async (t) => {
  const snapshot: ScriptedExchange = {
    api: 59,
    version: 0,
    at: 1,
    clientId: 'raft-client-2',
    request: { replicaId: 2, maxBytes: 1 << 20, topics: [{ name: '__cluster_metadata', partitions: [] }] },
    response: {
      ...{ throttleTimeMs: 0, errorCode: 0 },
      topics: [
        {
          name: '__cluster_metadata',
          partitions: [
            {
              ...{ index: 0, errorCode: 0, snapshotId: { endOffset: 100, epoch: 1 }, size: 500, position: 0 },
              unalignedRecords: recordBatch(0, 1_600_000_000_000, [retention('1000')]),
            },
          ],
        },
      ],
    },
  };
  const changes = await changesIn({
    client: '10.0.0.2:42000',
    script: [snapshot, { ...fetched(9, 'raft-client-2', [101, 5, retention('2000')]), correlationId: 8 }],
  });
  t.deepEqual(
    changes.map(({ from, to }) => [from.value, to.value]),
    [['1000', '2000']],
  );
});

async function historyIn(...connections: readonly ScriptedConnection[]): Promise<string[]> {
  const rows = (await timeline(captureOf(...connections))).filter((row) => row.type === 'history');
  return rows.map(({ from, to, by, evidence }) => `${from.value} ${to.value} ${by[0]?.clientId} ${evidence.toSorted()}`);
}

for (const skew of [0, -30, 30]) {
  test(`a request, its record and a response are one change, with the controller's clock ${skew} s off`, async (t) => {
    const read = (at: number, value: string) => describe(at, 'topic:orders', [{ key: 'retention.ms', value, source: 1 }]);
    const history = await historyIn(
      { script: [read(40, '1'), alter(45, 'topic:orders', [['retention.ms', 0, '2']], { takes: 0.1 }), read(46, '2')] },
      { client: '10.0.0.2:42000', script: [fetched(45.05, 'raft', [4, 45.02 + skew, retention('2')])] },
    );
    t.deepEqual(history, ['1 2 tool accepted,described,metadata-log']);
  });
}

test('the log decides the order of two requests in flight together', async (t) => {
  const history = await historyIn(
    { script: [alter(5, 'topic:orders', [['retention.ms', 0, '1']], { clientId: 'slow', takes: 0.5 })] },
    { client: '10.0.0.7:41000', script: [alter(5.1, 'topic:orders', [['retention.ms', 0, '2']], { clientId: 'fast', takes: 0.1 })] },
    { client: '10.0.0.2:42000', script: [fetched(5.41, 'raft', [4, 5.15, retention('2')], [5, 5.4, retention('1')])] },
  );
  t.deepEqual(history, ['null 2 fast accepted,metadata-log', '2 1 slow accepted,metadata-log']);
});

test('the log shows what an AlterConfigs removed', async (t) => {
  const history = await historyIn(
    { script: [{ ...replaceAll(5, 'topic:orders', {}), takes: 0.1 }] },
    { client: '10.0.0.2:42000', script: [fetched(5.05, 'raft', [4, 5.02, retention(null)])] },
  );
  t.deepEqual(history, ['null null tool accepted,metadata-log']);
});
