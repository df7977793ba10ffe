import type { KeyDocsTable } from './key-docs.ts';

/** Without the defaults and bounds of the keys of topics and groups, whose texts are derived. */
export const brokerKeyDocs: KeyDocsTable = {
  // Identity and controllers
  'node.id': {
    text:
      'The number that identifies this broker or controller in the cluster, such as in lists of replicas. It is recorded in the log ' +
      'directories, and the node does not start if they hold a different number.',
  },
  'broker.id': {
    text: 'The number that identifies this broker in the cluster. With KRaft it is another name for node.id.',
    dependsOn: ['node.id'],
  },
  'broker.rack': {
    text:
      'The rack or availability zone of this broker. When Kafka places the replicas of new partitions, it spreads them over the racks; ' +
      'existing replicas are not moved.',
  },
  'process.roles': {
    text: "Whether this KRaft node serves clients (broker), keeps the cluster's metadata (controller), or does both.",
  },
  'controller.quorum.voters': {
    text:
      'The fixed set of KRaft controllers, each as id@host:port. A cluster whose controllers can be added and removed uses ' +
      'controller.quorum.bootstrap.servers instead.',
    dependsOn: ['controller.listener.names'],
  },
  'controller.quorum.bootstrap.servers': {
    text:
      'Where a node first asks for the KRaft controllers, as host:port. It learns the full set from them, so this list does not ' +
      'decide who votes.',
    dependsOn: ['controller.listener.names'],
  },
  'controller.listener.names': {
    text: 'Which listeners carry traffic to the KRaft controllers. A broker connects with the security settings of the first one.',
    dependsOn: ['listener.security.protocol.map'],
  },
  'broker.heartbeat.interval.ms': {
    text: 'How often a broker tells the active KRaft controller that it is alive. It should be at most half of broker.session.timeout.ms.',
    dependsOn: ['broker.session.timeout.ms'],
  },
  'broker.session.timeout.ms': {
    text:
      'After this long without a heartbeat, the KRaft controller fences a broker and elects other leaders for its partitions. It is ' +
      "the controllers' value that counts, and it decides how long a crash leaves partitions without a leader.",
    dependsOn: ['broker.heartbeat.interval.ms'],
  },
  'controlled.shutdown.enable': {
    text:
      'Whether a broker that is stopped first hands its partitions to other leaders. If false, they are unavailable until the ' +
      'controller notices that it is gone.',
  },
  'zookeeper.connect': {
    text:
      "The ZooKeeper servers that hold the cluster's metadata, as host:port, with an optional path at the end. Brokers with the same " +
      'servers and path form one cluster.',
  },
  'zookeeper.session.timeout.ms': {
    text:
      "After this long without contact, ZooKeeper ends a broker's session, and the controller elects other leaders for its partitions. " +
      'A garbage collection pause of this length is enough to cause that.',
  },
  'inter.broker.protocol.version': {
    text:
      'The Kafka release whose protocol the brokers of a ZooKeeper cluster speak among themselves. Keep it at the old release during ' +
      'a rolling upgrade: raising it can rule out a downgrade.',
  },

  // Listeners and connections: `SocketServer`
  listeners: {
    text:
      'The addresses on which the node accepts connections, each as NAME://host:port. Clients are told to use advertised.listeners, ' +
      'which may differ.',
    dependsOn: ['listener.security.protocol.map'],
  },
  'advertised.listeners': {
    text:
      'The address of each listener that Metadata responses give to clients and other brokers. Clients connect there after ' +
      'bootstrapping, so each must resolve and lead to this very broker from where they run.',
    dependsOn: ['listeners'],
  },
  'listener.security.protocol.map': {
    text:
      "Says for each listener name whether it uses TLS, SASL, both or neither, as in INTERNAL:PLAINTEXT,EXTERNAL:SASL_SSL. A client's " +
      'security.protocol must match that of the listener it connects to.',
    dependsOn: ['listeners'],
  },
  'inter.broker.listener.name': {
    text:
      'The listener on which brokers reach each other, as for replication. It must be advertised, and cannot be set together with ' +
      'security.inter.broker.protocol.',
    dependsOn: ['advertised.listeners', 'listener.security.protocol.map'],
  },
  'security.inter.broker.protocol': {
    text:
      'Chooses the listener for traffic between brokers: the one named after this protocol. For a listener with another name, set ' +
      'inter.broker.listener.name instead.',
    dependsOn: ['advertised.listeners'],
  },
  'connections.max.idle.ms': {
    text: 'The broker closes a connection that has carried nothing for this long. Clients reconnect when they next need it.',
    dependsOn: ['producer:connections.max.idle.ms', 'consumer:connections.max.idle.ms'],
  },
  'max.connections': {
    text:
      'Once the broker has this many connections, it accepts no more until one closes. If there are several listeners, the ' +
      'inter-broker listener is exempt, and connections of the others are closed to make room for it.',
    dependsOn: ['inter.broker.listener.name'],
  },
  'max.connections.per.ip': {
    text:
      'Once an address has this many connections, the broker closes its further ones without a response. All clients behind one NAT ' +
      'or proxy count as one address.',
    dependsOn: ['max.connections.per.ip.overrides'],
  },
  'max.connections.per.ip.overrides': {
    text: 'Replaces max.connections.per.ip for individual hosts, as a list of host:count.',
    dependsOn: ['max.connections.per.ip'],
  },
  'max.connection.creation.rate': {
    text:
      'How many new connections per second the broker accepts; further ones are delayed, not refused. If there are several listeners, ' +
      'the inter-broker listener is exempt.',
  },
  'socket.request.max.bytes': {
    text:
      'The broker closes a connection whose next request announces a larger size, and logs an InvalidReceiveException. TLS or HTTP ' +
      'sent to a plaintext listener looks like such a request.',
  },
  'socket.send.buffer.bytes': {
    text:
      'The TCP send buffer of accepted connections, which limits how much of a response can be in flight in one round trip. With -1 ' +
      'the operating system sizes it.',
    dependsOn: ['consumer:receive.buffer.bytes'],
  },
  'socket.receive.buffer.bytes': {
    text:
      'The TCP receive buffer of accepted connections, which limits how much a producer can send in one round trip; with -1 the ' +
      "operating system sizes it. This broker's own fetches as a follower use replica.socket.receive.buffer.bytes.",
    dependsOn: ['producer:send.buffer.bytes'],
  },

  // Threads and queues
  'num.network.threads': {
    text:
      'How many threads of each listener read requests from sockets and write responses, TLS included. Each connection stays with one ' +
      'of them.',
  },
  'num.io.threads': {
    text:
      'How many threads take requests from the queue and carry them out, such as by appending to a log. A request that waits for ' +
      'replicas or for new records does not hold one.',
    dependsOn: ['queued.max.requests'],
  },
  'queued.max.requests': {
    text:
      'How many requests may wait for a handler thread. When the queue is full, the network threads block, and all their connections ' +
      'stall.',
    dependsOn: ['num.io.threads'],
  },
  'queued.max.request.bytes': {
    text: 'How much memory received requests may take before the broker pauses reading from sockets; -1 is no limit.',
    dependsOn: ['socket.request.max.bytes'],
  },
  'background.threads': {
    text: "The size of the thread pool for the broker's periodic tasks, such as retention checks and checkpoints.",
  },
  'num.recovery.threads.per.data.dir': {
    text:
      'How many threads load the partitions of each log directory at startup, and flush them at shutdown. More of them shorten a ' +
      'restart after a crash, when segments must be checked.',
    dependsOn: ['log.dirs'],
  },

  // Topics
  'auto.create.topics.enable': {
    text:
      'Whether a Metadata request for an unknown topic creates it, if the client allows that. A misspelt name then becomes a new ' +
      'topic instead of an error.',
    dependsOn: ['num.partitions', 'default.replication.factor', 'consumer:allow.auto.create.topics'],
  },
  'num.partitions': {
    text:
      "How many partitions a new topic gets if it is created automatically, or without a count. With KRaft the controller's value " +
      "applies, except that automatic creation uses the broker's if it is set there.",
  },
  'default.replication.factor': {
    text:
      'How many replicas each partition of a new topic gets if it is created automatically, or without a factor. With KRaft the ' +
      "controller's value applies, except that automatic creation uses the broker's if it is set there.",
  },
  'delete.topic.enable': {
    text: "If false, every attempt to delete a topic fails, whatever the ACLs allow. It is the active controller's value that counts.",
  },

  // Storage: `LogManager`, `LogCleaner`
  'log.dirs': {
    text:
      "The directories that hold the partitions' records, usually one for each disk. A new partition goes to the one with the fewest " +
      'partitions, not the one with the most free space.',
  },
  'log.dir': {
    text:
      "Where the partitions' records are stored if log.dirs is not set. The default is under /tmp, which many systems empty at a " +
      'reboot.',
    dependsOn: ['log.dirs'],
  },
  'log.retention.check.interval.ms': {
    text:
      'How often the broker looks for local segments that are past their retention, and deletes them. A lowered retention takes effect ' +
      'only at the next check.',
    dependsOn: ['topic:retention.ms', 'topic:retention.bytes'],
  },
  'log.flush.scheduler.interval.ms': {
    text:
      'How often the broker looks for partitions that are due for an fsync by their flush.ms. It is also the default for flush.ms if ' +
      'log.flush.interval.ms is not set.',
    dependsOn: ['topic:flush.ms'],
  },
  'log.cleaner.enable': {
    text: 'Whether the broker compacts at all. If false, compacted topics grow without bound, __consumer_offsets among them.',
    dependsOn: ['topic:cleanup.policy'],
  },
  'log.cleaner.threads': {
    text: 'How many partitions the broker can compact at the same time. The threads divide log.cleaner.dedupe.buffer.size among them.',
    dependsOn: ['log.cleaner.dedupe.buffer.size', 'log.cleaner.io.max.bytes.per.second'],
  },
  'log.cleaner.dedupe.buffer.size': {
    text:
      'The memory in which compaction notes the latest offset of each key, shared by all its threads. A partition with more new keys ' +
      'than fit needs several passes.',
    dependsOn: ['log.cleaner.threads'],
  },
  'log.cleaner.io.max.bytes.per.second': {
    text:
      'Slows compaction to this rate of reading plus writing, to leave the disks to clients. If it is too low, compacted topics grow ' +
      'faster than they are cleaned.',
  },
  'log.cleaner.backoff.ms': {
    text: 'How long a compaction thread that found no partition due waits before it looks again.',
    dependsOn: ['topic:min.cleanable.dirty.ratio'],
  },
  'remote.log.storage.system.enable': {
    text:
      'Starts tiered storage on this broker, which needs a storage plugin. Nothing is copied until a topic sets ' +
      'remote.storage.enable.',
    dependsOn: ['remote.log.storage.manager.class.name', 'topic:remote.storage.enable'],
  },

  // Replication: `ReplicaManager`, `ReplicaFetcherThread`
  'replica.lag.time.max.ms': {
    text:
      'A follower that has not caught up with its leader for this long is removed from the ISR; since the check is periodic, that can ' +
      'take up to 1.5 times as long. Until then, writes with acks=all wait for the follower.',
    dependsOn: ['replica.fetch.wait.max.ms'],
  },
  'num.replica.fetchers': {
    text:
      'The most threads, each with its own connection, that this broker uses to copy from any one other broker. A partition is always ' +
      'copied by a single thread.',
  },
  'replica.fetch.max.bytes': {
    text:
      'How much of one partition a follower asks for in each fetch. A larger batch is still delivered when it is the first of a ' +
      'response, so this limits throughput and not the size of records.',
    dependsOn: ['replica.fetch.response.max.bytes'],
  },
  'replica.fetch.response.max.bytes': {
    text: 'How much a follower asks for in each fetch, over all its partitions. A larger first batch is still delivered.',
    dependsOn: ['replica.fetch.max.bytes', 'fetch.max.bytes'],
  },
  'replica.fetch.min.bytes': {
    text:
      "The leader holds a follower's fetch until it has this much to send, or replica.fetch.wait.max.ms is over. Raising it means " +
      'fewer fetches, and slower writes with acks=all.',
    dependsOn: ['replica.fetch.wait.max.ms'],
  },
  'replica.fetch.wait.max.ms': {
    text:
      "How long the leader may hold a follower's fetch while it has too little to send. The broker does not start if this exceeds " +
      'replica.lag.time.max.ms or replica.socket.timeout.ms.',
    dependsOn: ['replica.fetch.min.bytes', 'replica.lag.time.max.ms', 'replica.socket.timeout.ms'],
  },
  'replica.fetch.backoff.ms': {
    text: 'How long a follower leaves a partition out of its fetches after an error for it.',
  },
  'replica.socket.timeout.ms': {
    text:
      'How long a follower waits for its connection to the leader to become ready. It must not be shorter than ' +
      'replica.fetch.wait.max.ms.',
    dependsOn: ['replica.fetch.wait.max.ms'],
  },
  'replica.socket.receive.buffer.bytes': {
    text:
      'The TCP receive buffer with which a follower fetches, which limits what each connection copies in one round trip. The longer ' +
      'the round trip to the leader, the larger it must be for the same throughput.',
    dependsOn: ['socket.send.buffer.bytes', 'num.replica.fetchers'],
  },
  'replica.selector.class': {
    text:
      "Lets the leader send a consumer to an in-sync follower for reading. Kafka's RackAwareReplicaSelector picks one in the " +
      "consumer's rack, which saves traffic between zones.",
    dependsOn: ['broker.rack', 'consumer:client.rack'],
  },
  'leader.replication.throttled.rate': {
    text:
      'Limits the bytes per second that this broker sends as the leader of throttled replicas. Traffic to all followers counts, but ' +
      'only those outside the ISR are slowed, so a low limit can keep them from ever catching up.',
    dependsOn: ['topic:leader.replication.throttled.replicas'],
  },
  'follower.replication.throttled.rate': {
    text:
      'Limits the bytes per second that this broker fetches for throttled replicas. Traffic for all of them counts, but only those ' +
      'that lag are slowed, so a low limit can keep them from ever catching up.',
    dependsOn: ['topic:follower.replication.throttled.replicas'],
  },
  'replica.alter.log.dirs.io.max.bytes.per.second': {
    text: "Limits how fast replicas are copied from one of this broker's log directories to another.",
    dependsOn: ['log.dirs'],
  },
  'auto.leader.rebalance.enable': {
    text:
      "Whether the controller periodically moves leadership back to the first broker in each partition's list of replicas, if that " +
      'broker is in sync. If false, a restarted broker stays a follower until the next election.',
    dependsOn: ['leader.imbalance.check.interval.seconds'],
  },
  'leader.imbalance.check.interval.seconds': {
    text:
      'How often the controller checks whether to move leadership back to the preferred replicas. A restarted broker that has caught ' +
      'up can wait this long before it leads partitions again.',
    dependsOn: ['auto.leader.rebalance.enable'],
  },

  // Fetches of consumers: `KafkaApis.handleFetchRequest`, `FetchSession`
  'fetch.max.bytes': {
    text:
      'Caps the records in one Fetch response, however much the consumer or follower asks for. A larger first batch is still ' +
      'delivered.',
    dependsOn: ['consumer:fetch.max.bytes'],
  },
  'max.incremental.fetch.session.cache.slots': {
    text:
      'How many fetch sessions of consumers and followers the broker remembers. A client without one still gets its records, but must ' +
      'list all its partitions in every Fetch.',
  },

  // Groups: `GroupMetadataManager`, `OffsetMetadataManager`
  'group.initial.rebalance.delay.ms': {
    text:
      'When a consumer joins an empty classic group, the coordinator waits this long for others, and again if any came. Consumers ' +
      'that start together then need one rebalance, but get their first records later.',
    dependsOn: ['consumer:max.poll.interval.ms'],
  },
  'group.min.session.timeout.ms': {
    text: 'A member of a classic group that asks for a shorter session.timeout.ms cannot join, and gets INVALID_SESSION_TIMEOUT.',
    dependsOn: ['consumer:session.timeout.ms'],
  },
  'group.max.session.timeout.ms': {
    text: 'A member of a classic group that asks for a longer session.timeout.ms cannot join, and gets INVALID_SESSION_TIMEOUT.',
    dependsOn: ['consumer:session.timeout.ms'],
  },
  'group.max.size': {
    text: 'Once a classic group has this many members, further ones are refused with GROUP_MAX_SIZE_REACHED.',
  },
  'group.consumer.max.size': {
    text: 'Once a group with group.protocol=consumer has this many members, further ones are refused with GROUP_MAX_SIZE_REACHED.',
  },
  'group.consumer.assignors': {
    text:
      'The assignors with which the coordinator can divide partitions in groups with group.protocol=consumer. It uses the first, ' +
      'unless the members ask for another.',
    dependsOn: ['consumer:group.remote.assignor'],
  },
  'group.streams.assignors': {
    text:
      'The assignors with which the coordinator can divide the tasks of a streams group. It uses the first, unless the group names ' +
      'another.',
    dependsOn: ['group:streams.assignor.name'],
  },
  'offsets.retention.minutes': {
    text:
      'How long committed offsets are kept once no member of the group subscribes to their topic; consumers that return later begin at ' +
      'auto.offset.reset. For a classic group that has lost all its members the time counts from that moment, and otherwise from the ' +
      'last commit.',
    dependsOn: ['offsets.retention.check.interval.ms', 'consumer:auto.offset.reset'],
  },
  'offsets.retention.check.interval.ms': {
    text: 'How often the coordinator deletes the committed offsets that have expired, and the empty groups that are left without any.',
    dependsOn: ['offsets.retention.minutes'],
  },
  'offsets.topic.replication.factor': {
    text:
      'How many replicas __consumer_offsets gets when the first group needs it; a later change has no effect on it. While the cluster ' +
      'has fewer brokers, it cannot be created and no group works.',
  },
  'offsets.topic.num.partitions': {
    text:
      "How many partitions __consumer_offsets is created with. A group's id is hashed to one of them, so adding partitions later " +
      'separates groups from their committed offsets.',
  },
  'offset.metadata.max.bytes': {
    text:
      'Limits the metadata string that a consumer can attach to a committed offset. With a longer one, the commit for that partition ' +
      'fails with OFFSET_METADATA_TOO_LARGE.',
  },

  // Transactions and idempotence
  'transaction.max.timeout.ms': {
    text:
      'A producer that asks for a longer transaction.timeout.ms cannot start, and gets INVALID_TRANSACTION_TIMEOUT. This bounds how ' +
      'long an abandoned transaction can hold back read_committed consumers.',
    dependsOn: ['producer:transaction.timeout.ms'],
  },
  'transactional.id.expiration.ms': {
    text:
      'The coordinator forgets a transactional.id that has had no transaction for this long. A producer that was idle all that time ' +
      'then gets INVALID_PRODUCER_ID_MAPPING.',
  },
  'producer.id.expiration.ms': {
    text:
      'How long a partition remembers the sequence numbers of an idempotent producer, counted from the timestamp of its last batch ' +
      'there. Each short-lived producer takes up broker memory until then.',
    dependsOn: ['producer:delivery.timeout.ms'],
  },
  'transaction.state.log.replication.factor': {
    text:
      'How many replicas __transaction_state gets when the first transactional producer needs it; a later change has no effect on it. ' +
      'While the cluster has fewer brokers, no transaction can begin.',
    dependsOn: ['transaction.state.log.min.isr'],
  },
  'transaction.state.log.min.isr': {
    text:
      'The min.insync.replicas that __transaction_state is created with. While one of its partitions has fewer in-sync replicas, the ' +
      'transactions kept there can neither begin nor end.',
    dependsOn: ['transaction.state.log.replication.factor'],
  },
  'transaction.state.log.num.partitions': {
    text:
      'How many partitions __transaction_state is created with. A transactional.id is hashed to one of them, so the count must stay ' +
      'the same afterwards.',
  },

  // Security: `ChannelBuilders`, `SslFactory`, `SaslServerAuthenticator`
  'authorizer.class.name': {
    text:
      "The plugin that checks requests against ACLs; without one, every client may do everything. By default, Kafka's built-in " +
      'authorizer denies whatever no ACL allows, even to brokers, unless the principal is in super.users.',
  },
  'sasl.enabled.mechanisms': {
    text:
      'The login methods that SASL listeners offer, such as PLAIN or SCRAM-SHA-512. Each needs a JAAS config, and a client that asks ' +
      'for another gets UNSUPPORTED_SASL_MECHANISM.',
    dependsOn: ['listener.security.protocol.map', 'sasl.jaas.config'],
  },
  'sasl.mechanism.inter.broker.protocol': {
    text:
      'The method by which this broker logs in to other brokers, if the listener between them uses SASL. It must be one of ' +
      'sasl.enabled.mechanisms.',
    dependsOn: ['sasl.enabled.mechanisms', 'inter.broker.listener.name'],
  },
  'sasl.jaas.config': {
    text:
      'The login module for one SASL mechanism of one listener, with its options and passwords. A broker reads it only if the key is ' +
      'prefixed with the listener and the mechanism, as in listener.name.external.plain.sasl.jaas.config.',
    dependsOn: ['sasl.enabled.mechanisms'],
  },
  'connections.max.reauth.ms': {
    text:
      'How long a SASL login is valid; after that, the broker closes the connection at any request other than a new login. With 0, ' +
      "only a token's own expiry ends a login, so an open connection keeps working after its password is revoked.",
  },
  'ssl.client.auth': {
    text:
      'Whether TLS clients must show a certificate (required), may show one (requested), or are not asked (none). On a SASL_SSL ' +
      "listener it counts only if it is set with that listener's prefix.",
    dependsOn: ['ssl.truststore.location'],
  },
  'ssl.principal.mapping.rules': {
    text:
      "Rewrites the subject of a client's certificate into the user name that ACLs and quotas refer to. A change can rename users, " +
      'whose ACLs then no longer match.',
    dependsOn: ['ssl.client.auth'],
  },
  'ssl.keystore.location': {
    text:
      'The file with the certificate and private key that the broker presents. Setting it again for a listener, even to the same ' +
      'path, loads a renewed certificate without a restart.',
    dependsOn: ['ssl.keystore.type', 'ssl.keystore.password', 'ssl.key.password'],
  },
  'ssl.truststore.location': {
    text:
      "The file with the certificate authorities that the broker accepts for clients' and other brokers' certificates. Without one, " +
      'it trusts those of the JVM.',
    dependsOn: ['ssl.truststore.type', 'ssl.truststore.password', 'ssl.client.auth'],
  },
  'ssl.endpoint.identification.algorithm': {
    text:
      'With https, a broker that connects to another checks that the certificate names the advertised host. An empty value skips ' +
      'that check, so any trusted certificate can pose as a broker.',
    dependsOn: ['advertised.listeners'],
  },
};
