import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { BROKERS, PORTS } from './cluster.ts';
import { Connect } from './connect.ts';
import { type Recording, sleep } from './recording.ts';

const CLIENTS_ONLY = `port ${PORTS.clients}`;

/** The scenario of each recording. test/data/cluster/README.md describes the ground truth for each. */
export const situations: Readonly<Record<string, (r: Recording) => Promise<void>>> = {
  async 'healthy-steady'(r) {
    await r.createTopics(['rides', 'ratings']);
    r.client('franz-producer', 'dispatch', 'rides', { every: 500 });
    r.client('sarama-consumer', 'pricing', 'rides');
    r.client('kafkajs-producer', 'mobile-api', 'ratings', { every: 700 });
    r.client('kafkajs-consumer', 'driver-scores', 'ratings');
    await r.capture();
    await sleep(10);
    await r.admin('gitops', 'describe', 'rides', 'retention.ms');
    await r.admin('gitops', 'set', 'rides', 'retention.ms', '1209600000');
    await r.admin('gitops', 'create', 'tips', '3');
    await sleep(15);
  },

  async 'incident-max-message-bytes'(r) {
    await r.createTopics(['invoices', 'orders']);
    r.client('franz-producer', 'billing', 'invoices', { every: 500, size: 3000 });
    r.client('sarama-consumer', 'archiver', 'invoices');
    r.client('kafkajs-producer', 'checkout', 'orders', { every: 1000 });
    r.client('franz-consumer', 'shipping', 'orders');
    await r.capture(CLIENTS_ONLY);
    await sleep(3);
    await r.admin('kafka-ui', 'describe', 'invoices', 'max.message.bytes');
    await r.admin('kafka-ui', 'describe', 'orders', 'retention.ms', 'cleanup.policy');
    await sleep(4);
    await r.admin('terraform', 'set', 'invoices', 'max.message.bytes', '2048');
    await sleep(11);
    await r.admin('oncall-laptop', 'describe', 'invoices', 'max.message.bytes');
    await sleep(4);
    await r.admin('oncall-laptop', 'unset', 'invoices', 'max.message.bytes');
    await sleep(5);
    await r.admin('kafka-ui', 'describe', 'invoices', 'max.message.bytes');
    await sleep(3);
  },

  async 'healthy-rolling-restart'(r) {
    await r.createTopics(['parcels', 'scans']);
    r.client('sarama-producer', 'depot', 'parcels', { every: 800 });
    r.client('franz-consumer', 'routing', 'parcels');
    r.client('kafkajs-producer', 'handhelds', 'scans', { every: 1000 });
    r.client('sarama-consumer', 'tracking', 'scans');
    await r.capture(`not port ${PORTS.replication}`);
    for (const broker of BROKERS) {
      await sleep(4);
      r.log(`SIGTERM to broker ${broker}`);
      await r.cluster.signal(broker, 'SIGTERM');
      await r.cluster.startNode(broker);
      r.log(`broker ${broker} started`);
      await r.admin('operator', 'await-isr');
    }
    await r.admin('operator', 'elect-leaders');
    await sleep(10);
  },

  async 'healthy-deployment'(r) {
    await r.createTopics(['clicks'], 6);
    r.client('kafkajs-producer', 'web', 'clicks', { every: 400 });
    const start = () => [r.client('sarama-consumer', 'sessions', 'clicks'), r.client('kafkajs-consumer', 'funnels', 'clicks')];
    const oldPods = [start(), start()];
    await sleep(6);
    await r.capture(CLIENTS_ONLY);
    for (const pod of oldPods) {
      await sleep(6);
      r.log('a new member of each group starts');
      start();
      await sleep(8);
      r.log('SIGTERM to an old member of each group');
      await Promise.all(pod.map((member) => member.stop()));
    }
    await sleep(14);
  },

  async 'healthy-transactions'(r) {
    await r.createTopics(['transfers']);
    r.client('franz-transactions', 'ledger', 'transfers', { every: 1000 });
    r.client('franz-consumer', 'statements', 'transfers', { kip848: true });
    r.client('sarama-consumer', 'fraud', 'transfers');
    await r.capture(CLIENTS_ONLY);
    await sleep(25);
  },

  async 'healthy-catch-up'(r) {
    await r.createTopics(['articles', 'takedowns']);
    const backlog = r.client('franz-producer', 'import', 'articles', { every: 2 });
    await sleep(5);
    await backlog.stop();
    r.client('sarama-producer', 'newsroom', 'articles', { every: 500 });
    r.client('sarama-consumer', 'reindex', 'articles', { every: 100 });
    r.client('kafkajs-consumer', 'legal', 'takedowns');
    await r.capture(CLIENTS_ONLY);
    await sleep(30);
  },

  async 'poison-record'(r) {
    await r.createTopics(['signups']);
    const producer = r.client('kafkajs-producer', 'accounts', 'signups', { every: 300 });
    r.client('kafkajs-consumer', 'welcome-mail', 'signups');
    r.client('franz-consumer', 'crm-sync', 'signups');
    await r.capture(CLIENTS_ONLY);
    await sleep(6);
    r.log('accounts sends one record that is no JSON');
    producer.child.kill('SIGUSR2');
    await sleep(45);
  },

  async 'slow-consumer'(r) {
    await r.createTopics(['photos']);
    r.client('franz-producer', 'uploads', 'photos', { every: 125 });
    r.client('sarama-consumer', 'thumbnails', 'photos', { every: 1500 });
    r.client('franz-consumer', 'moderation', 'photos', { kip848: true });
    await r.capture(CLIENTS_ONLY);
    await sleep(40);
  },

  async 'open-transaction'(r) {
    await r.createTopics(['stock']);
    const batch = r.client('franz-transactions', 'stocktaking', 'stock', { every: 1000 });
    r.client('sarama-producer', 'tills', 'stock', { every: 300 });
    r.client('sarama-consumer', 'reordering', 'stock');
    await r.capture(CLIENTS_ONLY);
    await sleep(6);
    batch.child.kill('SIGUSR1');
    await sleep(35);
  },

  async 'broker-frozen'(r) {
    await r.createTopics(['bids']);
    r.client('franz-producer', 'bidder', 'bids', { every: 700 });
    r.client('sarama-producer', 'exchange', 'bids', { every: 900 });
    r.client('sarama-consumer', 'auctions', 'bids');
    await r.capture();
    await sleep(5);
    await r.admin('gitops', 'set', 'bids', 'segment.ms', '86400000');
    await sleep(1);
    r.log('SIGSTOP to broker 3');
    await r.cluster.signal(3, 'SIGSTOP');
    await sleep(16);
    r.log('SIGCONT to broker 3');
    await r.cluster.signal(3, 'SIGCONT');
    await sleep(12);
  },

  async 'healthy-connect'(r) {
    await r.createTopics(['access-log']);
    const file = join(r.cluster.folder, 'access.log');
    const writer = setInterval(() => appendFileSync(file, 'GET / 200\n'), 250);
    const connect = new Connect(r);
    await connect.start('connect-logs');
    await connect.create('tail', 'Source', 'access-log', file);
    await connect.create('archive', 'Sink', 'access-log');
    await r.capture(CLIENTS_ONLY);
    await sleep(10);
    await connect.create('search', 'Sink', 'access-log');
    await sleep(22);
    for (const name of ['tail', 'archive', 'search']) await connect.logStatus(name);
    clearInterval(writer);
  },

  async 'acl-deleted'(r) {
    await r.createTopics(['claims', 'quotes']);
    for (const topic of ['claims', 'quotes']) for (const operation of ['read', 'write']) await r.admin('setup', 'allow', topic, operation);
    r.client('sarama-producer', 'claims-api', 'claims', { every: 400 });
    const connect = new Connect(r);
    await connect.start('connect-etl');
    await connect.create('lake', 'Sink', 'claims');
    await r.capture(CLIENTS_ONLY);
    await sleep(10);
    await r.admin('gitops', 'revoke', 'quotes', 'read');
    await r.admin('access-review', 'revoke', 'claims', 'read');
    await sleep(15);
    await connect.logStatus('lake');
  },

  // This scenario must be last, because the broker is not restarted.
  async 'broker-killed'(r) {
    await r.createTopics(['readings']);
    r.client('kafkajs-producer', 'meters', 'readings', { every: 400 });
    r.client('kafkajs-consumer', 'alarms', 'readings');
    r.client('franz-consumer', 'forecast', 'readings');
    await r.capture(CLIENTS_ONLY);
    await sleep(8);
    r.log('SIGKILL to broker 1');
    await r.cluster.signal(1, 'SIGKILL');
    await sleep(30);
  },
};
