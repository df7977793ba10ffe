import type { KeyDocsTable } from './key-docs.ts';

/** `KafkaProducer`, `RecordAccumulator`, `Sender` */
export const producerKeyDocs: KeyDocsTable = {
  acks: {
    text:
      'When a write counts as done: with 0 once it is sent, with 1 once the leader has it, and with "all" once every in-sync replica ' +
      'has it. With 0 or 1, a failing leader can lose records that were reported as written.',
    dependsOn: ['enable.idempotence', 'topic:min.insync.replicas'],
  },
  'enable.idempotence': {
    text:
      'Numbers the batches, so that the broker keeps them in order and drops a retry of one that it already has. It needs acks=all, ' +
      'retries above 0 and at most 5 requests in flight; unless it is set explicitly, acks=0, acks=1 or retries=0 turns it off.',
    dependsOn: ['acks', 'retries', 'max.in.flight.requests.per.connection'],
  },
  retries: {
    text:
      'How many times a batch is sent again after a retriable error, as long as delivery.timeout.ms has not run out. Without idempotence, ' +
      'a retry can duplicate or reorder records.',
    dependsOn: ['delivery.timeout.ms', 'retry.backoff.ms', 'enable.idempotence'],
  },
  'delivery.timeout.ms': {
    text:
      'How long a batch may take from its creation to its acknowledgment, retries included, before its records are reported as failed. ' +
      'If it is set lower than linger.ms plus request.timeout.ms, the producer does not start.',
    dependsOn: ['linger.ms', 'request.timeout.ms', 'retries'],
  },
  'request.timeout.ms': {
    text:
      'After this long without a response, the producer closes the connection and retries; the first attempt may have been written ' +
      'all the same. It is also how long the broker waits for replicas with acks=all.',
    dependsOn: ['delivery.timeout.ms', 'retries', 'enable.idempotence'],
  },
  'max.in.flight.requests.per.connection': {
    text:
      'How many requests the producer sends to one broker before it waits for a response. Idempotence allows at most 5; without ' +
      'idempotence, more than 1 lets a retry change the order of records.',
    dependsOn: ['enable.idempotence', 'retries'],
  },
  'linger.ms': {
    text:
      'How long a batch that is not full waits for more records before it is sent. A longer wait adds latency at low rates, and gives ' +
      'fewer requests and better compression.',
    dependsOn: ['batch.size', 'delivery.timeout.ms'],
  },
  'batch.size': {
    text:
      'How many bytes the producer collects for one partition before the batch is full, and is sent without waiting for linger.ms. A ' +
      'record that is larger than this is still sent, in a larger batch.',
    dependsOn: ['linger.ms', 'buffer.memory', 'topic:max.message.bytes'],
  },
  'buffer.memory': {
    text:
      'The memory for batches that are not acknowledged yet, over all partitions. When it is used up, send() blocks, and fails after ' +
      'max.block.ms.',
    dependsOn: ['max.block.ms', 'batch.size'],
  },
  'max.block.ms': {
    text:
      "How long send() may block while it waits for a topic's metadata or for buffer space, and how long calls for transactions wait. " +
      'A topic that does not exist shows as a timeout after this time.',
    dependsOn: ['buffer.memory'],
  },
  'max.request.size': {
    text:
      'The producer itself refuses a record that is larger than this before compression, so the broker never sees it. It also limits ' +
      'how many batches go into one request.',
    dependsOn: ['buffer.memory', 'topic:max.message.bytes'],
  },
  'compression.type': {
    text:
      'The codec with which the producer compresses each batch, which consumers must support too. Full batches compress much better ' +
      'than single records.',
    dependsOn: ['batch.size', 'linger.ms', 'topic:compression.type'],
  },
  'compression.gzip.level': {
    text: "Trades the producer's CPU time for smaller gzip batches: higher is smaller and slower.",
    dependsOn: ['compression.type'],
  },
  'compression.lz4.level': {
    text:
      "Trades the producer's CPU time for smaller lz4 batches. The default selects the fast compressor, and any other level the " +
      'slower one that compresses more.',
    dependsOn: ['compression.type'],
  },
  'compression.zstd.level': {
    text: "Trades the producer's CPU time for smaller zstd batches: higher is smaller and slower.",
    dependsOn: ['compression.type'],
  },
  'partitioner.class': {
    text:
      "The code that picks a partition for records that name none. By default a key's hash decides, and records without a key stay " +
      'with one partition for about batch.size bytes.',
    dependsOn: ['batch.size', 'partitioner.ignore.keys'],
  },
  'partitioner.ignore.keys': {
    text:
      'If true, the built-in partitioner spreads records with a key like those without. Records of one key then lose their order, and ' +
      'compaction no longer finds them in one partition.',
    dependsOn: ['partitioner.class'],
  },
  'partitioner.adaptive.partitioning.enable': {
    text:
      'If true, the built-in partitioner sends records without a key more often to the partitions with the shortest queues. A slow ' +
      'broker gets fewer of them, and partitions can grow unevenly.',
    dependsOn: ['partitioner.class'],
  },
  'transactional.id': {
    text:
      'Enables transactions, and identifies the producer across restarts. Calling initTransactions() fences any earlier producer with ' +
      "the same id, and aborts that producer's open transaction.",
    dependsOn: ['enable.idempotence', 'transaction.timeout.ms'],
  },
  'transaction.timeout.ms': {
    text:
      'The coordinator aborts a transaction that stays open for longer than this. If the producer dies, read_committed consumers can ' +
      'be held back for this long.',
    dependsOn: ['transactional.id', 'broker:transaction.max.timeout.ms'],
  },
  'metadata.max.idle.ms': {
    text:
      'The producer forgets a topic that it has not written to for this long. The next send() to it blocks until its metadata has ' +
      'been fetched again.',
    dependsOn: ['max.block.ms'],
  },
  'key.serializer': {
    text:
      "The class that turns a record's key into bytes. Those bytes are hashed to pick the partition, so another serializer can move " +
      'keys.',
  },
  'value.serializer': {
    text:
      "The class that turns a record's value into bytes. Brokers do not check the format, so consumers need the matching " +
      'value.deserializer.',
  },
};

/** `ConsumerCoordinator`, `AbstractFetch` */
export const consumerKeyDocs: KeyDocsTable = {
  'group.id': {
    text:
      'Consumers with the same id divide the partitions among themselves and share committed offsets. A new id has no offsets, and ' +
      'begins at auto.offset.reset.',
    dependsOn: ['auto.offset.reset'],
  },
  'group.instance.id': {
    text:
      'Makes the consumer a static member, which gets its partitions back without a rebalance if it restarts within the session ' +
      'timeout; nobody reads them meanwhile. With group.protocol=consumer that works only after a clean close: after a crash, it gets ' +
      'UNRELEASED_INSTANCE_ID until the old session has expired.',
    dependsOn: ['group.id', 'session.timeout.ms'],
  },
  'group.protocol': {
    text:
      'With "classic", one member computes the assignment, and every rebalance involves all members. With "consumer" (KIP-848) the ' +
      'broker computes it, and setting session.timeout.ms, heartbeat.interval.ms or partition.assignment.strategy is an error.',
    dependsOn: ['group.remote.assignor', 'group:consumer.session.timeout.ms'],
  },
  'group.remote.assignor': {
    text:
      "Which of the broker's assignors this consumer asks for, with group.protocol=consumer. A name that the broker lacks fails with " +
      'UNSUPPORTED_ASSIGNOR.',
    dependsOn: ['group.protocol', 'broker:group.consumer.assignors'],
  },
  'partition.assignment.strategy': {
    text:
      'The assignors that this member of a classic group supports, best first; the group picks one that all members have. Only if all ' +
      'in the list are cooperative does the member keep reading during a rebalance.',
    dependsOn: ['group.protocol'],
  },
  'session.timeout.ms': {
    text:
      'The coordinator removes a member of a classic group that has sent no heartbeat for this long, which is how it notices a crash. ' +
      'Heartbeats have their own thread, so slow processing falls under max.poll.interval.ms instead.',
    dependsOn: ['heartbeat.interval.ms', 'group.protocol', 'broker:group.min.session.timeout.ms', 'broker:group.max.session.timeout.ms'],
  },
  'heartbeat.interval.ms': {
    text:
      'How often a member of a classic group tells the coordinator that it is alive, and so how soon it learns of a rebalance. ' +
      'Several heartbeats should fit into session.timeout.ms.',
    dependsOn: ['session.timeout.ms', 'group.protocol'],
  },
  'max.poll.interval.ms': {
    text:
      'If the application takes longer than this between two calls of poll(), the consumer drops out of its group (a static member ' +
      'only after the session timeout), and what it had not committed is read again. A rebalance may also wait this long for a busy ' +
      'member.',
    dependsOn: ['max.poll.records', 'group.instance.id'],
  },
  'max.poll.records': {
    text:
      'How many records one poll() hands to the application, which must process them within max.poll.interval.ms. It does not change ' +
      "what is fetched: the rest waits in the consumer's memory.",
    dependsOn: ['max.poll.interval.ms'],
  },
  'auto.offset.reset': {
    text:
      'Where the consumer begins in a partition if its group has no offset there, or the offset is out of range. "latest" skips all ' +
      'records that are there, "earliest" reads them all, and "none" throws an exception.',
    dependsOn: ['group.id', 'topic:retention.ms', 'broker:offsets.retention.minutes'],
  },
  'enable.auto.commit': {
    text:
      'Whether the consumer commits by itself, up to the records that earlier calls of poll() returned. Records that are still being ' +
      'processed on other threads can then be lost in a crash.',
    dependsOn: ['auto.commit.interval.ms', 'group.id'],
  },
  'auto.commit.interval.ms': {
    text:
      'The time between automatic commits, which happen only while the application keeps polling. After a crash, the records since ' +
      'the last one are read again.',
    dependsOn: ['enable.auto.commit'],
  },
  'isolation.level': {
    text:
      'With read_committed, the consumer skips aborted records, and gets nothing beyond the start of the oldest open transaction in a ' +
      'partition. With read_uncommitted it gets all records, aborted ones too.',
    dependsOn: ['producer:transaction.timeout.ms'],
  },
  'fetch.min.bytes': {
    text:
      'The broker holds a fetch until it has this much to send, or fetch.max.wait.ms is over. Raising it means fewer requests, and ' +
      'more latency when little is written.',
    dependsOn: ['fetch.max.wait.ms'],
  },
  'fetch.max.wait.ms': {
    text:
      'How long the broker may hold a fetch while it has less than fetch.min.bytes to send. On an idle topic, every Fetch takes this ' +
      'long by design.',
    dependsOn: ['fetch.min.bytes', 'request.timeout.ms'],
  },
  'fetch.max.bytes': {
    text:
      'How much the consumer asks of one broker in each fetch, over all partitions. A larger first batch is still delivered, so the ' +
      'consumer does not get stuck on it.',
    dependsOn: ['max.partition.fetch.bytes', 'broker:fetch.max.bytes'],
  },
  'max.partition.fetch.bytes': {
    text:
      'How much the consumer asks for from one partition in each fetch, which limits what it can read there in one round trip. A ' +
      'larger batch is still delivered when it is the first of a response.',
    dependsOn: ['fetch.max.bytes'],
  },
  'client.rack': {
    text: 'Tells brokers in which rack or zone the consumer runs, so that they can send it to a replica there. Assignors can use it too.',
    dependsOn: ['broker:broker.rack', 'broker:replica.selector.class'],
  },
  'allow.auto.create.topics': {
    text: "Whether this consumer's Metadata requests let the broker create a topic that does not exist.",
    dependsOn: ['broker:auto.create.topics.enable'],
  },
  'exclude.internal.topics': {
    text:
      "Keeps a subscription by a Java Pattern from matching Kafka's own topics, such as __consumer_offsets. It does not apply to a " +
      'SubscriptionPattern, which the broker evaluates.',
  },
  'check.crcs': {
    text: 'Whether the consumer verifies the checksum of each batch. If false, damaged records can reach the application unnoticed.',
  },
  'key.deserializer': {
    text:
      "The class that turns the bytes of a record's key into an object. If it throws, poll() fails at that record until the " +
      'application seeks past it.',
    dependsOn: ['producer:key.serializer'],
  },
  'value.deserializer': {
    text:
      "The class that turns the bytes of a record's value into an object. If it throws, poll() fails at that record until the " +
      'application seeks past it.',
    dependsOn: ['producer:value.serializer'],
  },
  'default.api.timeout.ms': {
    text: 'How long blocking calls such as commitSync() and position() keep trying, retries included, if they are given no timeout.',
    dependsOn: ['request.timeout.ms'],
  },
};

/** `KafkaAdminClient` */
export const adminKeyDocs: KeyDocsTable = {
  'bootstrap.controllers': {
    text:
      'Connects the admin client straight to the KRaft controllers, which serve only some operations. It cannot be set together with ' +
      'bootstrap.servers.',
  },
  'default.api.timeout.ms': {
    text:
      'How long an operation keeps trying, retries included, if it is given no timeout. One that timed out may still have taken ' +
      'effect.',
    dependsOn: ['request.timeout.ms', 'retries'],
  },
  retries: {
    text: "How many times a request is sent again after a retriable error, as long as the operation's timeout has not run out.",
    dependsOn: ['default.api.timeout.ms', 'retry.backoff.ms'],
  },
};

/** Keys that mean the same in all Java clients, unless a client's own table has them: `NetworkClient`, `ClusterConnectionStates`. */
export const clientKeyDocs: KeyDocsTable = {
  'bootstrap.servers': {
    text:
      'The addresses that the client first asks for the list of brokers. It then connects to the addresses that the brokers ' +
      'advertise, so reaching these alone is not enough.',
    dependsOn: ['security.protocol', 'broker:advertised.listeners'],
  },
  'client.id': {
    text:
      'A name that is sent in every request, and shows in captures, logs and metrics. Quotas can refer to it, but brokers do not ' +
      'verify it, and it need not be unique.',
  },
  'client.dns.lookup': {
    text:
      'With use_all_dns_ips, the client tries each address of a host name in turn. With resolve_canonical_bootstrap_servers_only, it ' +
      'also replaces the bootstrap names by their canonical names, which Kerberos needs behind a DNS alias.',
    dependsOn: ['bootstrap.servers'],
  },
  'request.timeout.ms': {
    text:
      'After this long without a response, the client closes the connection and treats its requests as failed. The broker may have ' +
      'carried them out all the same.',
    dependsOn: ['default.api.timeout.ms'],
  },
  'retry.backoff.ms': {
    text:
      'The pause before a failed request is sent again. In clients that have retry.backoff.max.ms, it doubles with each failure up to ' +
      'that limit.',
    dependsOn: ['retry.backoff.max.ms'],
  },
  'retry.backoff.max.ms': {
    text: 'The limit at which the pause between retries of a request stops growing.',
    dependsOn: ['retry.backoff.ms'],
  },
  'reconnect.backoff.ms': {
    text:
      'The pause before the client connects again to a broker that it lost or could not reach. It doubles with each failure up to ' +
      'reconnect.backoff.max.ms, but stays constant if only this key is set.',
    dependsOn: ['reconnect.backoff.max.ms'],
  },
  'reconnect.backoff.max.ms': {
    text:
      'The limit at which the pause between attempts to reach one broker stops growing. A broker that is back can go unused for about ' +
      'this long.',
    dependsOn: ['reconnect.backoff.ms'],
  },
  'socket.connection.setup.timeout.ms': {
    text:
      'The client gives up a connection attempt that gets no reply within this time, as when a firewall drops it. The time doubles ' +
      'with each failure, up to socket.connection.setup.timeout.max.ms.',
    dependsOn: ['socket.connection.setup.timeout.max.ms'],
  },
  'socket.connection.setup.timeout.max.ms': {
    text: 'The limit at which the timeout of a connection attempt stops growing after repeated failures.',
    dependsOn: ['socket.connection.setup.timeout.ms'],
  },
  'connections.max.idle.ms': {
    text:
      'The client closes a connection that has carried nothing for this long. Keep it below the idle timeout of any firewall, NAT or ' +
      'load balancer, which may forget the connection without telling either side.',
    dependsOn: ['broker:connections.max.idle.ms'],
  },
  'metadata.max.age.ms': {
    text:
      'How often the client refreshes its metadata when no error makes it do so sooner. New partitions and topics can go unnoticed for ' +
      'this long.',
  },
  'metadata.recovery.strategy': {
    text:
      'What the client does when it can reach none of the brokers that it knows. With "rebootstrap" it starts again from ' +
      'bootstrap.servers, and with "none" it keeps to the old addresses.',
    dependsOn: ['bootstrap.servers', 'metadata.recovery.rebootstrap.trigger.ms'],
  },
  'send.buffer.bytes': {
    text:
      'The TCP send buffer of each connection, which limits how much the client can send in one round trip. With -1 the operating ' +
      'system sizes it.',
    dependsOn: ['broker:socket.receive.buffer.bytes'],
  },
  'receive.buffer.bytes': {
    text:
      'The TCP receive buffer of each connection, which limits how much the client can receive in one round trip. With -1 the ' +
      'operating system sizes it.',
    dependsOn: ['broker:socket.send.buffer.bytes'],
  },
  'enable.metrics.push': {
    text: 'Whether the client asks the brokers which of its metrics they want, and sends them (KIP-714).',
  },
  'security.protocol': {
    text:
      'Whether the client uses TLS (SSL), a SASL login (SASL_PLAINTEXT), both (SASL_SSL) or neither (PLAINTEXT). It is not ' +
      "negotiated: if it differs from the listener's, connections fail, often with no clear error.",
    dependsOn: ['broker:listener.security.protocol.map'],
  },
  'sasl.mechanism': {
    text:
      'The method by which the client logs in, such as PLAIN, SCRAM-SHA-512 or GSSAPI (Kerberos). Without TLS, PLAIN sends the ' +
      'password in clear text.',
    dependsOn: ['security.protocol', 'sasl.jaas.config', 'broker:sasl.enabled.mechanisms'],
  },
  'sasl.jaas.config': {
    text:
      "The client's credentials, as the name of a login module followed by its options and a semicolon. The module must be the one " +
      'for sasl.mechanism.',
    dependsOn: ['sasl.mechanism', 'security.protocol'],
  },
  'ssl.truststore.location': {
    text:
      "The file with the certificate authorities that the client accepts for the brokers' certificates. Without one, it trusts those " +
      'of the JVM.',
    dependsOn: ['security.protocol', 'ssl.truststore.type', 'ssl.truststore.password'],
  },
  'ssl.keystore.location': {
    text: "The file with the client's own certificate and private key. It is used only if the listener asks clients for a certificate.",
    dependsOn: ['ssl.keystore.type', 'ssl.keystore.password', 'ssl.key.password', 'broker:ssl.client.auth'],
  },
  'ssl.endpoint.identification.algorithm': {
    text:
      "With https, the client checks that the broker's certificate names the host that it connected to. An empty value skips that " +
      'check, so any trusted certificate can pose as the broker.',
    dependsOn: ['broker:advertised.listeners'],
  },
};
