/** In seconds from the start of the capture. Without `until`, it lasts beyond the end. */
interface Period {
  readonly from: number;
  readonly until?: number;
}

/** One run of consumer.py. It commits what it has processed, and closes its consumer at `until`. */
export interface Member extends Period {
  readonly library: 'librdkafka' | 'kafka-python' | 'aiokafka';
  readonly settings: Readonly<Record<string, string | number | boolean>>;
  /** Each batch that is polled in this period takes so many seconds. */
  readonly slow?: Period & { readonly seconds: number; readonly blocksEventLoop?: true };
  /** The process is stopped by SIGSTOP. */
  readonly frozen?: Required<Period>;
  readonly pause?: Period & { readonly partitions: readonly number[] };
  /** `retry` seeks back to the record. `hold` processes later records, but commits no offset beyond it. `exit` commits and closes. */
  readonly onBadRecord?: 'retry' | 'hold' | 'exit';
  /** The least time between commits; 1 by default. */
  readonly commitSeconds?: number;
  /** Whether a commit also repeats the offsets that have not changed. */
  readonly commitsAllPartitions?: true;
}

export interface Scenario {
  readonly group: string;
  readonly topic: string;
  readonly members: readonly Member[];
  /** The record that is not JSON. Each partition gets a record a second, from `WARM_UP_SECONDS` before the capture. */
  readonly badRecord?: { readonly partition: number; readonly offset: number };
  /** The partition that gets no records during the capture. */
  readonly idlePartition?: number;
  /** Whether each round of records is a transaction, whose marker takes an offset too. */
  readonly isTransactional?: true;
}

export const WARM_UP_SECONDS = 25;
export const CAPTURE_SECONDS = 50;

const from = -WARM_UP_SECONDS;
const CLASSIC = { 'session.timeout.ms': 6000, 'heartbeat.interval.ms': 2000 };
const SHORT_POLL = { 'max.poll.interval.ms': 10_000 };

const librdkafka: Member = { library: 'librdkafka', settings: CLASSIC, from };
const kip848: Member = { library: 'librdkafka', settings: { 'group.protocol': 'consumer' }, from };
const kafkaPython: Member = { library: 'kafka-python', settings: CLASSIC, from };
const aiokafka: Member = { library: 'aiokafka', settings: CLASSIC, from };

const automatic: Member = { ...librdkafka, settings: { ...CLASSIC, 'enable.auto.commit': true }, commitSeconds: 3600 };

const withSettings = (member: Member, settings: Member['settings']): Member => ({
  ...member,
  settings: { ...member.settings, ...settings },
});
const takes = (member: Member, seconds: number): Member => ({ ...withSettings(member, SHORT_POLL), slow: { from: 5, seconds } });
const restarts = (member: Member, until: number, again: number): Member[] => [
  { ...member, until },
  { ...member, from: again },
];
const scenario = (group: string, topic: string, members: Member[], more: Partial<Scenario> = {}): Scenario => ({
  group,
  topic,
  members,
  ...more,
});

export const scenarios: Readonly<Record<string, Scenario>> = {
  'session-aiokafka': scenario('geocoding', 'addresses', [{ ...aiokafka, slow: { from: 8, seconds: 9, blocksEventLoop: true } }]),
  'session-librdkafka': scenario('invoicing', 'shipments', [{ ...librdkafka, from: 2, frozen: { from: 18, until: 30 } }, librdkafka]),
  'session-kip848': scenario('scoring', 'applications', [{ ...kip848, frozen: { from: 12, until: 27 } }]),
  'session-kafka-python': scenario('archiving', 'documents', [{ ...kafkaPython, frozen: { from: 12, until: 23 } }]),

  'poll-once-librdkafka': scenario('resizing', 'images', [
    { ...takes(automatic, 14), slow: { from: 12, until: 20, seconds: 14 } },
    automatic,
  ]),
  'poll-static-librdkafka': scenario('signing', 'contracts', [takes(withSettings(librdkafka, { 'group.instance.id': 'signer-0' }), 19)]),
  'poll-librdkafka': scenario('rendering', 'scenes', [{ ...takes(librdkafka, 13), from: 1 }]),
  'poll-kip848': scenario('translating', 'articles', [takes(kip848, 13)]),
  'poll-kafka-python': scenario('exporting', 'reports', [takes(kafkaPython, 13)]),
  'poll-aiokafka': scenario('crawling', 'links', [takes(aiokafka, 13)]),

  'record-exit-librdkafka': scenario(
    'settling',
    'transfers',
    [from, 17, 28, 39].map((from) => ({ ...librdkafka, from, onBadRecord: 'exit' })),
    { badRecord: { partition: 0, offset: 30 } },
  ),
  'record-librdkafka': scenario('billing', 'charges', [{ ...librdkafka, onBadRecord: 'retry' }], {
    badRecord: { partition: 1, offset: 32 },
  }),
  'record-kip848': scenario('routing', 'parcels', [{ ...kip848, onBadRecord: 'retry', commitsAllPartitions: true }], {
    badRecord: { partition: 2, offset: 30 },
  }),
  'record-kafka-python': scenario('mailing', 'newsletters', [{ ...kafkaPython, onBadRecord: 'retry', commitsAllPartitions: true }], {
    badRecord: { partition: 0, offset: 17 },
  }),
  'record-aiokafka': scenario('matching', 'offers', [{ ...aiokafka, onBadRecord: 'hold' }], { badRecord: { partition: 1, offset: 29 } }),

  'healthy-slow-handler-librdkafka': scenario('encoding', 'clips', [{ ...librdkafka, from: 1, slow: { from: 5, seconds: 9 } }]),
  'healthy-slow-handler-aiokafka': scenario('tagging', 'pictures', [{ ...aiokafka, slow: { from: 8, until: 30, seconds: 9 } }]),
  'healthy-short-freeze-librdkafka': scenario('metering', 'readings', [
    { ...withSettings(librdkafka, { 'session.timeout.ms': 15_000 }), from: 1, frozen: { from: 15, until: 25 } },
  ]),
  'healthy-long-batch-kafka-python': scenario('loading', 'rows', [
    { ...takes(kafkaPython, 9), from: 1, slow: { from: 8, until: 30, seconds: 9 } },
  ]),
  'healthy-long-batch-kip848': scenario('packing', 'baskets', [{ ...takes(kip848, 9), slow: { from: 5, until: 30, seconds: 9 } }]),
  'healthy-restart-librdkafka': scenario('alerting', 'alarms', restarts(withSettings(librdkafka, SHORT_POLL), 15, 27)),
  'healthy-restart-kip848': scenario('ranking', 'votes', restarts(withSettings(kip848, SHORT_POLL), 15, 27)),
  'healthy-restart-kafka-python': scenario(
    'auditing',
    'logins',
    restarts({ ...takes(kafkaPython, 9), slow: { from: 8, until: 15, seconds: 9 } }, 15, 24),
  ),
  'healthy-restart-static-librdkafka': scenario(
    'notifying',
    'reminders',
    restarts(withSettings(automatic, { 'group.instance.id': 'notifier-0', 'session.timeout.ms': 20_000 }), 15, 27),
  ),
  'healthy-slow-commits-aiokafka': scenario('counting', 'visits', [{ ...aiokafka, commitSeconds: 20 }]),
  'healthy-pause-librdkafka': scenario('syncing', 'contacts', [
    { ...librdkafka, commitsAllPartitions: true, pause: { from: 8, until: 36, partitions: [1] } },
  ]),
  'healthy-long-pause-librdkafka': scenario('indexing', 'pages', [{ ...automatic, pause: { from: 8, partitions: [1] } }]),
  'healthy-pause-kafka-python': scenario('printing', 'labels', [
    { ...kafkaPython, commitsAllPartitions: true, pause: { from: 10, until: 35, partitions: [0, 1, 2] } },
  ]),
  'healthy-idle-partition-kafka-python': scenario('booking', 'seats', [{ ...kafkaPython, commitsAllPartitions: true }], {
    idlePartition: 1,
  }),
  'healthy-idle-transactions-librdkafka': scenario('clearing', 'trades', [{ ...librdkafka, from: 2, commitsAllPartitions: true }], {
    idlePartition: 1,
    isTransactional: true,
  }),
  'healthy-idle-partition-kip848': scenario('pricing', 'fares', [{ ...kip848, commitsAllPartitions: true }], { idlePartition: 2 }),
};
