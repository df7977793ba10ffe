import { unanswered } from '../../../helpers/cluster-lab.ts';
import { repeated } from '../../../helpers/tcp-script.ts';
import { exchange, exchanges, on, timeouts } from '../../../helpers/tcp-situations.ts';
import { read } from '../connections/connection-lab.ts';
import type { Scene } from '../scene.ts';
import { afterNormalStart, losses, otherHost } from './network-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'never-acknowledged',
    about: 'a request on a connection that was idle',
    trigger: [{ script: [read(1), unanswered(read(301))], closedBy: null, retransmissions: 7 }],
    expected: /^problem: .* idle for 5 min.* client "tool" .* 7 retransmissions.* Probably a firewall or NAT/,
    also: ['answer-overdue'],
    nearMiss: [{ script: [read(1), unanswered(read(301))], closedBy: null }],
  },
  {
    code: 'never-acknowledged',
    about: 'a stall amid slight loss, not amid heavy loss',
    trigger: afterNormalStart(losses(5), on('port=40001', exchanges(400, { from: 1000, period: 10 })), timeouts(5500, { count: 4 }), [
      '8502 < 0',
    ]),
    expected: /stalled for 3 s/,
    also: ['packet-loss', 'capture-incomplete'],
    nearMiss: afterNormalStart(losses(5), timeouts(5500, { count: 4 }), ['8502 < 0']),
  },
  {
    code: 'never-acknowledged',
    about: 'full-size segments in both directions',
    trigger: afterNormalStart(
      timeouts(1000, { count: 5, bytes: 1448 }),
      on('port=40002', timeouts(1000, { count: 5, bytes: 1448, from: '<' })),
      on('port=40001', exchanges(20, { from: 0, period: 500 })),
    ),
    expected: /between host 10.0.0.9 and server 10.0.0.1:9093 .* dropped full-size segments/,
    also: ['capture-incomplete'],
    nearMiss: afterNormalStart(timeouts(1000, { count: 2, bytes: 1448 })),
  },
  {
    code: 'never-acknowledged',
    about: 'a cut that heals while another host is served',
    trigger: afterNormalStart(timeouts(1000, { count: 4 }), ['4002 < 0'], otherHost),
    expected: /for 3 s.* 1 other client host got responses.* 4 retransmissions.* recovered.* Probably .* path was cut/,
    also: ['capture-incomplete'],
    nearMiss: afterNormalStart(timeouts(1000, { count: 3 }), ['2402 < 0']),
  },
  {
    code: 'never-acknowledged',
    about: "the server's data, unlike an ACK that the capture lacks",
    trigger: afterNormalStart(timeouts(1000, { count: 5, from: '<' })),
    expected:
      /^notice: Traffic from server 10.0.0.1:9093 to host 10.0.0.9 stalled for at least 6.2 s .* Probably the client's host was unreachable.* removed/,
    also: ['capture-incomplete'],
    nearMiss: afterNormalStart(timeouts(1000, { count: 2, from: '<' }), exchange(60_000)),
  },
  {
    code: 'never-acknowledged',
    about: 'full-size segments, seen from behind the fault, unlike those that the capture lacks',
    trigger: afterNormalStart(['1000 < 2896 unseen', '1001 < 300', '1001.1 > 0 lacks=3196 sack=300'], otherHost),
    expected:
      /^notice: Full-size segments from server .* did not arrive .* MTU black hole. The capture has no later packet of that connection/,
    also: ['capture-incomplete'],
    nearMiss: afterNormalStart(['1000 < 2896 unseen', '1001 < 300', '1001.1 > 0'], otherHost),
  },
  {
    code: 'never-acknowledged',
    about: 'full-size segments, while small ones pass on another connection',
    trigger: afterNormalStart(timeouts(1000, { count: 5, bytes: 1448 }), on('port=40001', exchanges(20, { from: 0, period: 500 }))),
    expected: /MTU black hole/,
    also: ['capture-incomplete'],
    nearMiss: afterNormalStart(timeouts(1000, { count: 2, bytes: 1448 })),
  },
  {
    code: 'never-acknowledged',
    about: 'an idle connection, while a new one works; unlike keep-alives',
    trigger: afterNormalStart(timeouts(8555, { count: 5 }), on('port=40001', exchanges(3, { from: 15_000 }))),
    expected: /idle for 8 s, and another connection worked.* Probably a firewall or NAT/,
    also: ['capture-incomplete'],
    nearMiss: afterNormalStart(repeated(9, 1000, (at) => [`${8000 + at} > 1 back=1`])),
  },
];
