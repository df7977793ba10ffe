import { connectionFrom, exchange } from '../../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import type { Scene } from '../scene.ts';
import { BROKER_3, monitor } from './broker-lab.ts';

const logDirs = (at: number, errorCode: number) => {
  const results = [
    { errorCode: 0, logDir: '/disk1', topics: [] },
    { errorCode, logDir: '/disk2', topics: [] },
  ];
  return connectionFrom('ops', [exchange(at, 'DescribeLogDirs', 2, { topics: null }, { results })], { server: BROKER_3 });
};

export const scenes: readonly Scene[] = [
  {
    code: 'log-dir-offline',
    about: 'a directory has a storage error, unlike two that have none',
    trigger: [monitor, logDirs(5, errorCodeOf('KAFKA_STORAGE_ERROR'))],
    expected: /^problem: Log directory "\/disk2" of broker 3 is offline \| .* offline until the broker is restarted\./,
    also: ['request-refused'],
    nearMiss: [monitor, logDirs(5, 0)],
  },
  {
    code: 'log-dir-offline',
    about: 'a directory that works again later',
    trigger: [monitor, logDirs(5, errorCodeOf('KAFKA_STORAGE_ERROR')), logDirs(50, 0)],
    expected: /^problem: .*"\/disk2"\. A later response had no error for it\./,
    also: ['request-refused'],
    nearMiss: [monitor, logDirs(50, 0)],
  },
];
