import test from 'ava';
import { tcpConnections } from '../../../src/analysis/entities/connections/connections.ts';
import { dissect } from '../../../src/index.ts';
import { modelOf } from '../../analysis/rules/scene.ts';
import { frame } from '../../helpers/lab.ts';
import { pcapFile, tcpConversation } from '../../helpers/packets.ts';
import { reassemble } from '../../helpers/segment-table.ts';

/** A server whose answers come from another address than requests go to, as on loopback where a service mesh redirects them. */
const rows = [
  {
    title: 'from the handshake on',
    segments: ['> 0 SYN', '< 0 SYN ack=1 host=9', '> 1', '> 1 abc', '< 1 xyz host=9', '> 4 def FIN', '< 4 FIN host=9'],
    comesOut: ['>abc', '<xyz', '>def', '>end', '<end', 'closed'],
  },
  {
    title: 'from a request on',
    segments: ['> 100 abc ack=50', '< 50 xyz ack=103 host=9', '> 103 def ack=53', '< 53 uvw ack=106 host=9'],
    comesOut: ['>abc', '<xyz', '>def', '<uvw', 'capture-ended'],
  },
  {
    title: 'from an answer on',
    segments: ['< 50 xyz ack=103 host=9', '> 103 def ack=53', '< 53 uvw ack=106 host=9'],
    comesOut: ['<xyz', '>def', '<uvw', 'capture-ended'],
  },
  {
    title: 'and not where the numbers are those of another connection of the same client',
    segments: ['> 100 abc ack=50', '< 900000 xyz ack=700000 host=9'],
    comesOut: ['>abc', 'capture-ended', '#1 <xyz', '#1 capture-ended'],
  },
];

for (const { title, segments, comesOut } of rows) {
  test(`the halves of a redirected connection are one, ${title}`, (t) => t.deepEqual(reassemble(segments), comesOut));
}

test('a redirected connection may be followed by the next one on the same port', (t) => {
  t.deepEqual(
    reassemble(['> 0 SYN', '> 1 abc', '< 0 SYN ack=1 host=9', '> 0 SYN isn=90000', '< 0 SYN isn=70000 ack=1 host=9', '> 1 def']),
    ['>abc', 'closed', '#2 >def', '#2 capture-ended'],
  );
});

test('a connection whose replies also appear half translated keeps the address that the client connected to', async (t) => {
  const messages = [
    { from: 'client', bytes: frame(18, 0, 'request', { correlationId: 1, clientId: 'a' }, {}) },
    { from: 'server', bytes: frame(18, 0, 'response', { correlationId: 1 }, { errorCode: 0, apiKeys: [] }) },
  ] as const;
  const atNode = tcpConversation({ server: { address: '10.0.5.11', port: 31090 }, messages, close: false });
  const atPod = tcpConversation({ server: { address: '10.244.1.10', port: 9094 }, messages, close: false });
  const [SYN_ACK, RESPONSE] = [1, 4];
  const packets = atNode.flatMap((bytes, index) => (index === SYN_ACK || index === RESPONSE ? [atPod[index] as Uint8Array, bytes] : bytes));
  const servers: string[] = [];
  for await (const record of dissect(pcapFile(packets.map((bytes) => ({ bytes }))), { apis: ['ApiVersions'] }))
    servers.push(`${record.server} ${record.status}`);
  t.deepEqual(servers, ['10.0.5.11:31090 complete']);
  const { model } = await modelOf(pcapFile(packets.map((bytes) => ({ bytes }))));
  t.like(tcpConnections(model), [{ isRedirected: false }]);
});
