// Facts for the tests that fill a model directly, without a capture.

import { Model } from '../../src/analysis/model/model.ts';
import { noBatches } from '../../src/protocol/decode/records/batch-headers.ts';
import { Server } from '../../src/request/server.ts';

const at = { capture: 0, number: 1, seconds: 1, nanos: 0, fine: false };

export const request = {
  client: new Model().clients.ensure('worker', '10.0.0.9'),
  endpoint: '10.0.0.9:40000',
  principal: null,
  server: new Server('10.0.0.1:9092'),
  apiKey: 0,
  sentAt: at,
  answeredAt: at,
  responseState: 'answered',
} as const;

/** A successful Fetch without a session. */
export const fetchRound = {
  request,
  minBytes: 1,
  maxWaitMs: 500,
  isReadCommitted: false,
  sessionEpoch: -1,
  addsSession: false,
  throttleMillis: null,
  errorCode: 0,
};

/** An accepted write without batches. */
export const produced = {
  request,
  topic: 'orders',
  partition: 0,
  acks: 1,
  batches: noBatches(),
  errorCode: 0,
  logStartOffset: 0,
  baseOffset: 0,
  appendTime: null,
};
