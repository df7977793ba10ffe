// A program written against the library as bbbe613 offered it: it must go on compiling in strict mode, and printing the same.
import {
  type CapturePoint,
  type ClientAmount,
  type FailureRow,
  type FindingCode,
  type LoadMeasure,
  type LoadRow,
  type LossCode,
  summary,
  type UndecryptedReason,
  type Unread,
  type UnreadCode,
  type UnreadReason,
} from 'kafka-dissect';

export type Rows = CapturePoint | ClientAmount | FailureRow | LoadRow | Unread;
export type Names = LoadMeasure | LossCode | UndecryptedReason | UnreadCode | UnreadReason;
export const codes: FindingCode[] = ['follower-slow', 'log-dir-offline', 'offsets-went-back'];

for (const row of await summary('test/data/findings/share-poison-record.pcap.gz')) {
  if (row.type === 'failure') console.log(row.type, row.apiName, row.errorName, row.count);
  if (row.type === 'load' && row.rank === 1) console.log(row.type, row.measure, row.apiName, row.amount);
}
