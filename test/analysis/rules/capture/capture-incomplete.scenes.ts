import { served } from '../connections/connection-lab.ts';
import type { Scene } from '../scene.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'capture-incomplete',
    about: 'a gap',
    trigger: 'captures/kafka2.8-gap-in-response-v4.pcap',
    expected: /^problem: .* never captured/,
    also: ['request-refused'],
    nearMiss: 'captures/kafka2.8-franz-v4.pcap',
  },
  {
    code: 'capture-incomplete',
    about: 'only TLS',
    trigger: 'captures/kafka4.1-tls1.3.pcap',
    expected: /no Kafka request could be read.* 2 TLS connections/,
    nearMiss: 'captures/kafka4.1-python-tls1.3-secrets-inside.pcapng',
  },
  {
    code: 'capture-incomplete',
    about: 'no packets',
    trigger: [],
    expected: /has no packets/,
    nearMiss: [served],
  },
];
