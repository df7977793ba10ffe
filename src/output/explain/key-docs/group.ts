import type { KeyDocsTable } from './key-docs.ts';

export const groupKeyDocs: KeyDocsTable = {
  // The consumer protocol (KIP-848): `GroupMetadataManager`
  'consumer.session.timeout.ms': {
    text:
      'The coordinator removes a member that has sent no heartbeat for this long, and gives its partitions to the others. It applies ' +
      'with group.protocol=consumer, where clients cannot set session.timeout.ms.',
    dependsOn: ['consumer.heartbeat.interval.ms', 'consumer:group.protocol'],
  },
  'consumer.heartbeat.interval.ms': {
    text:
      'How often members with group.protocol=consumer are told to send a heartbeat. New assignments travel in the responses, so it ' +
      'also sets the pace of a rebalance.',
    dependsOn: ['consumer.session.timeout.ms', 'consumer:group.protocol'],
  },
  'consumer.assignment.interval.ms': {
    text:
      "The least time between two calculations of a consumer group's assignment. Members that join or leave in between are handled " +
      'together by the next one.',
    dependsOn: ['consumer:group.protocol'],
  },

  // Share groups (KIP-932): `SharePartition`
  'share.session.timeout.ms': {
    text: 'The coordinator removes a member of a share group that has sent no heartbeat for this long.',
    dependsOn: ['share.heartbeat.interval.ms'],
  },
  'share.heartbeat.interval.ms': {
    text: 'How often members of a share group are told to send a heartbeat, whose response carries any new assignment.',
    dependsOn: ['share.session.timeout.ms'],
  },
  'share.assignment.interval.ms': {
    text:
      "The least time between two calculations of a share group's assignment. Members that join or leave in between are handled " +
      'together by the next one.',
  },
  'share.record.lock.duration.ms': {
    text:
      'How long a share consumer has to acknowledge a record that it fetched. After that the record is offered again, and may be ' +
      'processed twice.',
    dependsOn: ['share.delivery.count.limit'],
  },
  'share.delivery.count.limit': {
    text: 'After this many deliveries without success, a share group gives up on a record and moves on.',
    dependsOn: ['share.record.lock.duration.ms'],
  },
  'share.partition.max.record.locks': {
    text:
      'How many records of one partition a share group can have in flight, counted from the oldest one that it has not finished with. ' +
      'At the limit its consumers get only redeliveries, so one slow record can hold up the partition.',
    dependsOn: ['share.record.lock.duration.ms'],
  },
  'share.auto.offset.reset': {
    text: 'Where a share group begins in a partition that it has never read. With "latest" it skips the records that are already there.',
  },
  'share.isolation.level': {
    text:
      'With read_committed, a share group skips aborted records and waits at an open transaction. With read_uncommitted it gets all ' +
      'records.',
  },
  'share.renew.acknowledge.enable': {
    text: 'Whether a share consumer may extend its lock on a record that it is still processing.',
    dependsOn: ['share.record.lock.duration.ms'],
  },
  'errors.deadletterqueue.topic.name': {
    text: 'The topic in which a share group reports the records that it gave up on. If empty, it reports them nowhere.',
    dependsOn: [
      'share.delivery.count.limit',
      'topic:errors.deadletterqueue.group.enable',
      'broker:errors.deadletterqueue.topic.name.prefix',
    ],
  },
  'errors.deadletterqueue.copy.record.enable': {
    text:
      "If true, a share group's dead-letter topic gets the key and value of each failed record. If false, it gets only headers that " +
      'describe the record.',
    dependsOn: ['errors.deadletterqueue.topic.name'],
  },

  // The streams protocol (KIP-1071)
  'streams.session.timeout.ms': {
    text:
      'The coordinator removes a member of a streams group that has sent no heartbeat for this long, and gives its tasks to the ' +
      'others.',
    dependsOn: ['streams.heartbeat.interval.ms'],
  },
  'streams.heartbeat.interval.ms': {
    text: 'How often members of a streams group are told to send a heartbeat, whose response carries any new tasks.',
    dependsOn: ['streams.session.timeout.ms'],
  },
  'streams.assignment.interval.ms': {
    text:
      "The least time between two calculations of a streams group's assignment. Members that join or leave in between are handled " +
      'together by the next one.',
  },
  'streams.initial.rebalance.delay.ms': {
    text:
      'Holds back the first assignment of an empty streams group for this long, so that instances that start together get their tasks ' +
      'in one step.',
  },
  'streams.num.standby.replicas': {
    text:
      "How many other instances keep a copy of each stateful task's stores. One of them can take over without first reading the whole " +
      'changelog.',
  },
};
