import { unanswered } from '../../../helpers/cluster-lab.ts';
import type { Scene } from '../scene.ts';
import { browser, hello, offer, rawText, read, served } from './connection-lab.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'not-a-broker',
    about: 'a web server at an advertised address',
    trigger: [served, { script: [unanswered(hello), rawText(1.1, 'server', 'HTTP/1.1 400 Bad Request\r\n\r\n')], server: '10.0.0.2:9092' }],
    expected: /Broker 2 advertises that address \(advertised.listeners\)\.$/,
    nearMiss: [served],
  },
  {
    code: 'not-a-broker',
    about: 'a web server',
    trigger: [{ script: [unanswered(hello), rawText(1.1, 'server', 'HTTP/1.1 400 Bad Request\r\n\r\n')] }],
    expected: / on 10.0.0.9 sent Kafka requests .* replied in HTTP, so it is not a Kafka broker/,
    nearMiss: [{ script: [browser, rawText(1.1, 'server', 'HTTP/1.1 200 OK\r\n\r\n')] }],
  },
  {
    code: 'not-a-broker',
    about: 'a controller, unless the client has a request for it',
    trigger: [{ script: [offer(18, 32, 52)] }],
    expected: /is a KRaft controller/,
    nearMiss: [{ script: [offer(18, 32, 52), read(2)] }],
  },
  {
    code: 'not-a-broker',
    about: 'a server that offers neither Metadata nor the APIs of a controller',
    trigger: [{ script: [offer(0, 1, 18)] }],
    expected: /^(?!.*controller)problem: .* whose ApiVersions response does not list Metadata/,
    nearMiss: [{ script: [offer(0, 1, 3, 18, 32)] }],
  },
];
