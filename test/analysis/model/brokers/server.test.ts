import test from 'ava';
import { Brokers } from '../../../../src/analysis/model/brokers/brokers.ts';
import { ServerDirectory } from '../../../../src/analysis/model/brokers/server-directory.ts';
import { Limits } from '../../../../src/analysis/model/memory/store-limits.ts';

const ADDRESS = '192.0.2.1:9093';

/** The server names of connections to one address, and the name of the server that each turns out to have. */
const cases: readonly (readonly [title: string, asked: readonly (string | null)[], servers: number, names: readonly (string | null)[]])[] =
  [
    ['an address with one name is one server, with or without the handshake', [null, 'b0', 'B0'], 1, ['b0', 'b0', 'b0']],
    ['each name behind one address is a server', ['b0', 'b1', 'b0'], 2, ['b0', 'b1', 'b0']],
    ['a connection without a handshake to a shared address has no name', ['b0', 'b1', null], 3, ['b0', 'b1', null]],
    ['requests without a name are not credited to the first name', [null, 'b0', 'b1', 'b0'], 3, [null, null, 'b1', 'b0']],
  ];

for (const [title, asked, count, names] of cases) {
  test(title, (t) => {
    const directory = new ServerDirectory(new Limits());
    const servers = asked.map((name, stream) => directory.recordKafkaConnection(ADDRESS, stream, name));
    t.is(new Set(servers).size, count);
    t.deepEqual(
      servers.map(({ name }) => name),
      names,
    );
    t.deepEqual(
      asked.map((_, stream) => String(directory.find(ADDRESS, stream))),
      servers.map(String),
    );
  });
}

test('brokers behind one address are told apart by the names that they advertise', (t) => {
  const [directory, brokers] = [new ServerDirectory(new Limits()), new Brokers(new Limits())];
  for (const nodeId of [0, 1]) brokers.recordListeners([{ clusterId: 'a', nodeId, host: `b${nodeId}.example`, port: 9093 }]);
  const servers = ['bootstrap.example', 'b1.example', 'b0.example', null].map((name, stream) =>
    directory.recordKafkaConnection(ADDRESS, stream, name),
  );
  t.deepEqual(
    servers.map((server) => brokers.nodeAt(server)),
    [null, 1, 0, null],
  );
});
