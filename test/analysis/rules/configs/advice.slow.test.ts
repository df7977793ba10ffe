import { alter } from '../../../helpers/lab.ts';
import { testAdvice } from '../advice-cases.ts';
import { hour, nodes, oncall, ops, read, retention, SET, STATIC, set, week } from './config-lab.ts';

const cutThenRaised = ops(retention(1, week), set(2, 'retention.ms', hour), set(30, 'retention.ms', '-1'));
const restarted = (key: string, from: string, to: string, resource = 'broker:1') => [
  ops(nodes, read(1, { [key]: from }, STATIC, resource)),
  oncall(read(120, { [key]: to }, STATIC, resource)),
];
const twoCuts = ops(
  read(1, { 'retention.ms': week, 'retention.bytes': '-1' }),
  alter(2, 'topic:orders', [
    ['retention.ms', SET, hour],
    ['retention.bytes', SET, '1000'],
  ]),
);

testAdvice([
  ['retention-cut', 'names each old value', [twoCuts], /retention.ms of topic "orders" back to 604800000 .* retention.bytes back to -1 /],
  [
    'retention-cut',
    'overrides static hours in milliseconds, and removes that later',
    restarted('log.retention.hours', '168', '1'),
    /--add-config log.retention.ms=604800000\).* file of broker 1.* --delete-config log.retention.ms/,
  ],
  ['retention-cut', 'converts static minutes', restarted('log.retention.minutes', '60', '1'), /log.retention.ms=3600000\)/],
  ['retention-cut', 'keeps a static retention unlimited', restarted('log.retention.hours', '-1', '1'), /log.retention.ms=-1\)/],
  [
    'retention-cut',
    "has the broker's key for a value seen in a topic",
    restarted('retention.bytes', '-1', '1000', 'topic:orders'),
    / log.retention.bytes=-1\)/,
  ],
  [
    'safety-lowered',
    'overrides a static policy',
    restarted('cleanup.policy', 'compact', 'delete', 'topic:orders'),
    /--add-config log.cleanup.policy=compact\)/,
  ],
  ['safety-lowered', 'copies no free text into a command', restarted('log.cleanup.policy', '$(id)', 'delete'), /policy=OLD_VALUE/, /\$/],
  [
    'safety-lowered',
    'names the value for the file',
    restarted('min.insync.replicas', '2', '1'),
    /min.insync.replicas back to 2 in the properties file/,
  ],
  ['brokers-disagree', 'is about metadata if an override differs', /^for long, not/, /brokers 1 and 2.* metadata/],
  ['brokers-disagree', 'warns before a retention is aligned', /^in their files/, /default of all brokers.* deletes records/],
  ['change-without-effect', "names the brokers' key", /^a topic's key/, /Only if.* message.max.bytes/],
  ['change-without-effect', "moves a client's key to the clients", /^a client's key/, /max.request.size in the clients/],
  ['change-without-effect', 'doubts an unknown key', /^a key is/, /spelling of vendor.key/],
  ['change-without-effect', 'does not doubt a known key', /^the old value/, /reconciler/, /spelling/],
  ['config-overridden', 'warns before an override is deleted', /^a topic's own/, /^Only if.* "orders".* retention.ms.* delete records/],
  ['config-overridden', 'keeps compaction', /^a compacted topic/, /^Keep/],
  ['config-overridden', 'does not warn of a key that deletes nothing', /^a broker's dynamic/, /broker 1.* num.io.threads/, /records/],
  [
    'configs-reset',
    'names the lost value',
    /^an override that/,
    /retention.ms of topic "orders" back to -1 \(unlimited\).* IncrementalAlterConfigs/,
  ],
  ['retention-cut', 'names the old value', /^a lower retention/, /^If.* retention.ms of topic "orders" back to 604800000 \(7 days\)/],
  ['retention-cut', 'is a check after an undo', /^a cut that/, /earliest offsets/, /back to/],
  ['retention-cut', 'does not lower a retention that was raised since', [cutThenRaised], /last value/, /back to/],
  ['safety-lowered', 'waits for the ISR', /^fewer in-sync replicas/, /^Once.* in sync.* min.insync.replicas.* back to 3/, /cleanup/],
  ['safety-lowered', 'waits for leaders', /^unclean leader election/, /^Once.* leader.* unclean.leader.election.enable/, /insync/],
  ['safety-lowered', 'restores compaction at once', /^a compacted topic/, /back to compact.* at once/, /insync/],
  ['topic-differs', 'is to compact the topic', /^a topic that/, /cleanup.policy=compact on topic "orders"/],
  ['topic-differs', 'warns of a shorter retention', /^somebody else corrects/, /deletes records/, /partitions/],
  ['topic-differs', 'warns of more partitions', /^other partitions and/, /move keys/, /retention/],
]);
