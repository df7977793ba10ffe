import type { Scene } from '../scene.ts';
import { clientHello, closedAfter, served } from './connection-lab.ts';
import { closedHellos, tlsTo } from './tls-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'tls-to-plain',
    about: 'a listener, unlike a web server',
    trigger: [served, closedAfter(clientHello)],
    script: /Other clients use that listener in plaintext, so it has no TLS\.$/,
    nearMiss: [served, { ...closedAfter(clientHello), server: '10.0.0.5:443' }],
  },
  {
    code: 'tls-to-plain',
    about: 'unless the address uses TLS for another server name',
    trigger: closedHellos('b2.example'),
    script: /Probably the listener has no TLS/,
    also: ['capture-incomplete'],
    nearMiss: [tlsTo('b1.example', 1, true), ...closedHellos('b2.example')],
  },
];
