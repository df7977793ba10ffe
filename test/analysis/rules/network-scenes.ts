import { repeated, scripted } from '../../helpers/tcp-script.ts';
import { closedWindow, exchange, exchanges, lostSegment, on, silence, spuriousProbe, timeouts } from '../../helpers/tcp-situations.ts';
import { connectionFrom, unanswered } from '../cluster-lab.ts';
import { apiVersions, type Raw, type ScriptedConnection } from '../lab.ts';
import { batch, produce } from '../traffic-lab.ts';
import type { Captures, Scene } from './scene.ts';

/** A capture with twelve normal exchanges in its first second, followed by the packets in `rows`. */
const after = (...rows: (readonly string[])[]) => scripted([...exchanges(12), ...rows.flat()]);
const otherHost = on('host=8', exchanges(20, 0, 500));
const losses = (count: number, millis?: number) => repeated(count, 1000, (at) => lostSegment(1000 + at, millis));
const reset = (ttl: number) => after(['9555 > 100', `9556 < 0 RST lacks=100 ttl=${ttl}`]);
const nagle = (reactionMillis: number) =>
  after(repeated(10, 100, (at) => [`${1000 + at} > 30`, `${1042 + at} < 0`, ...exchange(1042 + at + reactionMillis)]));
const farHandshake = ['0 > 0 SYN', '80 < 0 SYN', '80.1 > 0'];
const flights = (period: number, window: number) =>
  scripted([...farHandshake, ...repeated(45, period, (at) => [`${5000 + at} > 16000`, `${5080 + at} < 0 win=${window}`])]);
const bothEnds = (clockMillis: number) => ({ files: [scripted(exchanges(80)), scripted(exchanges(80), { clockMillis })] });

const each = (length: number, connection: (at: number) => ScriptedConnection) =>
  Array.from({ length }, (_, index) => connection(index + 1));
const apiKeys = [3, 18, 32].map((apiKey) => ({ apiKey, minVersion: 0, maxVersion: 12 }));
const hello = (at: number) => ({ ...apiVersions(at, 'kgo', 'v1'), response: { errorCode: 0, throttleTimeMs: 0, apiKeys } });
const rejected = each(3, (at) => connectionFrom('late', [unanswered(hello(at))], { closedBy: 'server' }));
const oneRecord = (at: number) => connectionFrom('shop', [produce(at, { 'orders-0': { records: [batch(1)] } })]);
const podRecord = (pod: number, at: number) =>
  connectionFrom(`shop-${pod}`, [produce(at, { 'orders-0': { records: [batch(1)] } })], {
    client: `10.0.1.${pod + 1}:${42_000 + 100 * pod + at}`,
  });
const leaked = (at: number): ScriptedConnection => ({ ...oneRecord(at), closedBy: null });
/**
 * A connection with TLS records of these sizes, sent alternately by the client and the server. The first two are handshake records, and the
 * rest are application data.
 */
const tlsTalk =
  (closedBy: 'client' | 'server', sizes: readonly number[]) =>
  (at: number): ScriptedConnection => ({
    client: `10.0.0.9:${40_000 + at}`,
    closedBy,
    script: sizes.map((size, index): Raw => {
      const bytes = new Uint8Array(size);
      bytes.set([index < 2 ? 22 : 23, 3, 3, 0, size - 5, index + 1]);
      return { at: at + index / 100, from: index % 2 === 0 ? 'client' : 'server', bytes };
    }),
  });
const login = [200, 200, 58, 90, 70, 90, 70, 90];

export const networkScenes: readonly Scene<Captures>[] = [
  {
    code: 'packet-loss',
    about: 'five repairs, and a host without any',
    trigger: after(losses(5), otherHost),
    script:
      /^problem: Packet loss of at least \d+(\.\d)? % between host 10.0.0.9 and server 10.0.0.1:9093 \| .* 5 of \d+ segments .* 212 ms. Meanwhile 1 other client host had no packet loss.$/,
    also: ['capture-incomplete'],
    nearMiss: after(losses(4)),
  },
  {
    code: 'packet-loss',
    about: 'quick repairs are a notice, needless retransmissions nothing',
    trigger: after(losses(5, 190)),
    script: /^notice: /,
    also: ['capture-incomplete'],
    nearMiss: after(repeated(20, 100, (at) => spuriousProbe(1000 + at))),
  },
  {
    code: 'packet-loss',
    about: 'with the stall that such loss brings about, unlike a single burst',
    trigger: after(losses(5), timeouts(5500, 4), ['8502 < 0']),
    script: /^problem: .* The network lost .* delayed data by up to 3 s.$/,
    also: ['capture-incomplete'],
    nearMiss: after(repeated(5, 20, (at) => lostSegment(1000 + at, 5))),
  },
  {
    code: 'never-acknowledged',
    about: 'a stall amid slight loss, not amid heavy loss',
    trigger: after(losses(5), on('port=40001', exchanges(400, 1000, 10)), timeouts(5500, 4), ['8502 < 0']),
    script: /was not acknowledged for 3 s/,
    also: ['packet-loss', 'capture-incomplete'],
    nearMiss: after(losses(5), timeouts(5500, 4), ['8502 < 0']),
  },
  {
    code: 'never-acknowledged',
    about: 'full-size segments in both directions',
    trigger: after(timeouts(1000, 5, 1448), on('port=40002', timeouts(1000, 5, 1448, '<')), on('port=40001', exchanges(20, 0, 500))),
    script: /Data between host 10.0.0.9 and server 10.0.0.1:9093 .* dropped full-size segments/,
    also: ['capture-incomplete'],
    nearMiss: after(timeouts(1000, 2, 1448)),
  },
  {
    code: 'never-acknowledged',
    about: 'a cut that heals while another host is served',
    trigger: after(timeouts(1000, 4), ['4002 < 0'], otherHost),
    script:
      /3 s, despite 4 retransmissions. Meanwhile 1 other client host got responses. Then the connection recovered. Probably the network path was cut.$/,
    also: ['capture-incomplete'],
    nearMiss: after(timeouts(1000, 3), ['2402 < 0']),
  },
  {
    code: 'never-acknowledged',
    about: "the server's data, unlike an ACK that the capture lacks",
    trigger: after(timeouts(1000, 5, 100, '<')),
    script:
      /^problem: Traffic from server 10.0.0.1:9093 to host 10.0.0.9 stalled for at least 6.2 s .* Probably the client's host was unreachable.$/,
    also: ['capture-incomplete'],
    nearMiss: after(timeouts(1000, 2, 100, '<'), exchange(60_000)),
  },
  {
    code: 'never-acknowledged',
    about: 'full-size segments, seen from behind the fault, unlike those that the capture lacks',
    trigger: after(['1000 < 2896 unseen', '1001 < 300', '1001.1 > 0 lacks=3196 sack=300'], otherHost),
    script:
      /^notice: Full-size segments from server .* did not arrive .* MTU black hole. The capture has no later packet of that connection/,
    also: ['capture-incomplete'],
    nearMiss: after(['1000 < 2896 unseen', '1001 < 300', '1001.1 > 0'], otherHost),
  },
  {
    code: 'never-acknowledged',
    about: 'full-size segments, while small ones pass on another connection',
    trigger: after(timeouts(1000, 5, 1448), on('port=40001', exchanges(20, 0, 500))),
    script: /MTU black hole/,
    also: ['capture-incomplete'],
    nearMiss: after(timeouts(1000, 2, 1448)),
  },
  {
    code: 'never-acknowledged',
    about: 'an idle connection, while a new one works; unlike keep-alives',
    trigger: after(timeouts(8555, 5), on('port=40001', exchanges(3, 15_000))),
    script: /The connection had been idle for 8 s, and another connection worked. Probably a firewall or NAT had forgotten/,
    also: ['capture-incomplete'],
    nearMiss: after(repeated(9, 1000, (at) => [`${8000 + at} > 1 back=1`])),
  },
  {
    code: 'reset-in-transit',
    about: "unlike a reset with the server's TTL",
    trigger: reset(255),
    script:
      /^problem: A device on the path reset .* TTL 255, while the server's packets have TTL 64. .* idle for 9 s, and 1 had data in flight/,
    also: ['capture-incomplete'],
    nearMiss: reset(64),
  },
  {
    code: 'zero-window',
    about: 'a client that pauses once',
    trigger: after(closedWindow(1000, 5001)),
    script: /^problem: Host 10.0.0.9 stopped reading from server 10.0.0.1:9093 for 5 s \| .* TCP receive window was closed/,
    also: ['capture-incomplete'],
    nearMiss: after(closedWindow(1000, 2990)),
  },
  {
    code: 'zero-window',
    about: 'a slow poll loop is a notice, a window update that the capture lacks nothing',
    trigger: after(repeated(3, 8100, (at) => closedWindow(1000 + at, 8000))),
    script: /^notice: .* 3 times, for up to 8 s/,
    also: ['capture-incomplete'],
    nearMiss: after(['1000 < 1000', '1001 > 0 win=0'], exchange(60_000)),
  },
  {
    code: 'zero-window',
    about: 'a server, unless it goes on responding',
    trigger: after(repeated(7, 1000, (at) => [`${1000 + at} < 0 win=0`])),
    script: /^problem: Server 10.0.0.1:9093 stopped reading from host 10.0.0.9 for at least 6 s/,
    also: ['capture-incomplete'],
    nearMiss: after(repeated(7, 1000, (at) => [`${1000 + at} < 50 win=0`])),
  },
  {
    code: 'window-limited',
    about: 'unlike a producer with acks=0 that sends by a timer',
    trigger: flights(81, 16_384),
    script:
      /^notice: .* 198 kB\/s per connection \| Only 16 kB from host 10.0.0.9 .* per round trip of 80 ms.* the server's receive buffer.$/,
    also: ['capture-incomplete'],
    nearMiss: flights(100, 60_000),
  },
  {
    code: 'nagle-delay',
    about: 'unlike writes that ignore the delayed ACK',
    trigger: nagle(0.2),
    script: /^notice: .* Host 10.0.0.9 held small writes back 10 times, for 42 ms on average.* Nagle's algorithm/,
    also: ['capture-incomplete'],
    nearMiss: nagle(3),
  },
  {
    code: 'broker-unresponsive',
    about: 'from TCP alone, unless it serves somebody',
    trigger: after(silence(1000, 8000)),
    script: /^problem: .* \| Server 10.0.0.1:9093 sent no data to anybody in the capture for 8 s.* 2 connections .*inferred.*recovered\.$/,
    also: ['capture-incomplete'],
    nearMiss: after(silence(1000, 8000), otherHost),
  },
  {
    code: 'broker-unresponsive',
    about: 'from TCP alone, unlike long polls',
    trigger: after(silence(1000, 5000), silence(6010, 5000), silence(11_020, 9000)),
    script: /for 9 s/,
    also: ['capture-incomplete'],
    nearMiss: after(repeated(3, 5010, (at) => silence(1000 + at, 5000))),
  },
  {
    code: 'clock-offset',
    about: 'two captures of the same packets',
    trigger: bothEnds(101),
    script:
      /^notice: The clocks of captures 1 and 2 are 101 ms apart \| The clock of capture 2 is 101 ms ahead of the clock of capture 1\./,
    also: ['capture-incomplete'],
    nearMiss: bothEnds(99),
  },
  {
    code: 'connection-limit',
    about: 'only while older connections stay open',
    trigger: [connectionFrom('early', [hello(0), hello(9)]), ...rejected],
    script:
      /^problem: Broker 10.0.0.1:9092 immediately closed 3 new connections from host 10.0.0.9 .* client "late" .*max.connections.per.ip/,
    nearMiss: [connectionFrom('early', [hello(0)]), ...rejected],
  },
  {
    code: 'connection-churn',
    about: 'a producer for each record',
    trigger: each(30, oneRecord),
    script: /^notice: .* Client "shop" .* opened 30 connections .* Each was closed within .* 30 connections carried a single Produce/,
    nearMiss: each(29, oneRecord),
  },
  {
    code: 'connection-churn',
    about: 'connections that stay open are counted too',
    trigger: [...each(30, (at) => connectionFrom('shop', [hello(at)])), ...each(29, leaked)],
    script: /opened 59 connections .* 30 of them were closed within .* 29 of them were still open at the end .* does not close it\.$/,
    nearMiss: [...each(15, (at) => connectionFrom('shop', [hello(at)])), ...each(14, leaked)],
  },
  {
    code: 'connection-churn',
    about: 'producers that are never closed, unless they are used again',
    trigger: each(30, leaked),
    script: /opened 30 connections .* Each was still open at the end of the capture\. 30 connections carried a single Produce/,
    nearMiss: each(30, (at) => ({ ...leaked(at), script: [...leaked(at).script, ...leaked(at + 40).script] })),
  },
  {
    code: 'connection-churn',
    about: 'a few writes of each pod at irregular times, unlike their probes',
    trigger: [0, 1].flatMap((pod) => [1, 5, 17, 21, 40].map((at) => podRecord(pod, at + pod))),
    script:
      /opened 10 connections .* 10 connections carried a single Produce\. The writes went to topic "orders"\. Probably .* new producer/,
    nearMiss: [0, 1].flatMap((pod) => [1, 11, 21, 31, 41, 51].map((at) => podRecord(pod, at + pod))),
  },
  {
    code: 'connection-churn',
    about: 'irregular writes of a process that keeps running, unlike a job that is run again and again',
    trigger: [connectionFrom('shop', [hello(0)], { closedBy: null }), ...[1, 5, 17, 21, 40].map(oneRecord)],
    script: /opened 6 connections .* new producer each time it writes\.$/,
    nearMiss: [1, 5, 17, 21, 40].map(oneRecord),
  },
  {
    code: 'connection-churn',
    about: 'regular writes of a process that keeps running, unlike jobs that start together each minute',
    trigger: [connectionFrom('shop', [hello(0)], { closedBy: null }), ...[1, 11, 21, 31, 41].map(oneRecord)],
    script: /opened 6 connections .* new producer each time it writes\.$/,
    nearMiss: [connectionFrom('shop', [hello(0)], { closedBy: null }), ...[1, 1.2, 1.5, 2, 3, 61, 61.2, 61.5, 62, 63].map(oneRecord)],
  },
  {
    code: 'connection-churn',
    about: 'the quieter pods of the service count too, unlike the pods of a deployment that each write once',
    trigger: [...[1, 5, 17, 21, 40].map((at) => podRecord(0, at)), ...[3, 9, 30].map((at) => podRecord(1, at))],
    script: /2 hosts opened 8 connections/,
    nearMiss: [1, 5, 17, 21, 40, 44].map((at, pod) => podRecord(pod, at)),
  },
  {
    code: 'closed-after-handshake',
    about: 'unlike clients that leave',
    trigger: each(3, tlsTalk('server', login)),
    script: /^problem: Host 10.0.0.9 lost 3 connections .* to server 10.0.0.1:9092.* Probably the SASL login failed/,
    also: ['capture-incomplete'],
    nearMiss: each(3, tlsTalk('client', login)),
  },
  {
    code: 'closed-after-handshake',
    about: "unlike a server whose FIN answers the client's close_notify",
    trigger: each(3, tlsTalk('server', [...login.slice(0, -1), 40, 24])),
    script: /Probably the SASL login failed/,
    also: ['capture-incomplete'],
    nearMiss: each(3, tlsTalk('server', [...login, 40, 40])),
  },
  {
    code: 'closed-after-handshake',
    about: 'where the server closes a fifth of the connections first, not fewer',
    trigger: each(15, (at) => tlsTalk(at <= 3 ? 'server' : 'client', login)(at)),
    script: /^problem: Host 10.0.0.9 lost 15 connections/,
    also: ['capture-incomplete'],
    nearMiss: each(16, (at) => tlsTalk(at <= 3 ? 'server' : 'client', login)(at)),
  },
  {
    code: 'tls-refused',
    about: 'an encrypted alert in place of Finished',
    trigger: each(3, tlsTalk('client', [200, 200, 24])),
    script: /^problem: Host 10.0.0.9 aborted 3 TLS handshakes with server 10.0.0.1:9092 .* size of an alert\. Probably .* certificate\.$/,
    also: ['capture-incomplete'],
    nearMiss: each(3, tlsTalk('client', [200, 200, 58])),
  },
];
