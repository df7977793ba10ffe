import { testAdvice } from '../advice-cases.ts';

// biome-ignore format: a table
testAdvice([
  ['capture-incomplete', 'enlarges the buffer for a gap', /a gap/, /-B/, /keylog|-s 0/],
  ['capture-incomplete', 'asks for whole packets', 'test/data/findings/loss-snaplen-at-client.pcap.gz', /-s 0/, /-B/],
  ['capture-incomplete', 'asks for a key log', /only TLS/, /--keylog/, /-B/],
  ['capture-incomplete', 'widens an empty capture', /no packets/, /-i any/, /failed/],
  ['capture-incomplete', 'puts failed connections first', [{ script: [], syn: 'refused', closedAt: 1 }], /^If .* connections failed/],
  ['packet-loss', 'names the only host with loss', /a host without any/, /link of host 10.0.0.9/],
  ['packet-loss', 'blames neither end of a single path', /quick repairs/, /links between/],
  ['never-acknowledged', "marks the idle setting as one that libraries name differently", /that was idle/, /connections\.max\.idle\.ms \(or your library's equivalent\) in client "tool"/, /MTU/],
  ['never-acknowledged', "lowers the sender's MTU", 'test/data/network/mtu-produce-at-client.pcap.gz', /Lower the MTU of (client|host)/, /idle/],
  ['never-acknowledged', 'only checks the MTU if the fault may have ended', /behind the fault/, /MTU of the path from server 10.0.0.1/, /idle|Lower/],
  ['never-acknowledged', 'does not suspect a host that served others', /cut that heals/, /route/, /silent host/],
  ['reset-in-transit', 'closes idle connections sooner', 'test/data/network/idle-reset-at-client.pcap.gz', /connections\.max\.idle\.ms in client "stock-api"/],
  ['window-limited', "names the client's receive buffer", 'test/data/findings/buffer-fetch-at-client.pcap.gz', /client's receive\.buffer\.bytes/, /send/],
  ['window-limited', "announces the broker's restart", /by a timer/, /broker's socket\.receive\.buffer\.bytes .*restart/],
  ['zero-window', 'points to the client', /client that pauses once/, /10.0.0.9 .* polls/, /quota/],
  ['zero-window', 'points to the server', /a server, unless/, /10.0.0.1.* quota/, /polls/],
]);
