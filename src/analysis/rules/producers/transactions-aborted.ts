import { groupByFields } from '../../../base/collections.ts';
import { KAFKA_COMMANDS } from '../../../protocol/schema/kafka-commands.ts';
import { elapsed } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { serviceKey } from '../../../wording/service-name.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import type { Successes } from '../../findings/course.ts';
import { evidenceOfRequests } from '../../findings/evidence.ts';
import { type DoubtFields, type Finding, type Rule, senderFields } from '../../findings/rule.ts';
import { type AbortEpisode, abortEpisodesOf } from '../../inference/producers/abort-episodes.ts';
import { type AbortRun, lengthMillis } from '../../model/producers/abort-runs.ts';
import * as say from '../../names/say.ts';

const DOUBTS: Readonly<Record<NonNullable<AbortEpisode['doubt']>, DoubtFields>> = {
  'may-be-empty': {
    doubt: message`the capture does not show whether these transactions had records, and aborting an empty one does no harm`,
    actionInDoubt: message`to find out, capture on the producer's host, or look in its log for an error that precedes each abort`,
  },
  'may-be-retries': {
    doubt: message`these may be the retries of a record that the application then skips`,
    actionInDoubt: message`to find out, look in the producer's log for the error that precedes each abort, and check whether it commits again`,
  },
};

export const transactionsAborted: Rule = {
  code: 'transactions-aborted',
  docs: {
    title: 'Nearly all transactions aborted',
    what:
      'At least 10 transactions with records were aborted for one transactional.id over 10 s or more, and at most one in five committed meanwhile. ' +
      'Consumers with isolation.level=read_committed get none of the aborted records, so they seem to stall. Other consumers get them all. ' +
      'It is only a possible problem if the capture lacks the brokers that would show the records.',
    causes: [
      'The application fails after it has sent its records, for example because its database refuses the commit.',
      'The producer cannot send a record, or a broker refuses it.',
      'The producer crashes before it commits, its transactions time out, or another instance takes over its transactional.id.',
    ],
    routineWhen:
      'A test or a dry run aborts its transactions on purpose, or an application retries one record up to 10 times and then skips it.',
    action:
      "Look in the producer's log for the error that precedes each abort, and fix that. " +
      'Then check that the application writes the aborted records again.',
  },
  causedBy: [
    'transaction-timed-out',
    'clients-fenced',
    'change-broke-requests',
    'right-missing',
    'records-refused',
    'request-refused',
    'consumer-stuck',
  ],
  *find(model) {
    const episodes = abortEpisodesOf(model).sort((one, other) => other.run.aborts - one.run.aborts);
    const applicationOf = ({ run, producer }: AbortEpisode) => [
      clusterIdOf(model, run.request.server),
      producer ? serviceKey(producer.transactionalId) : run.producerId,
    ];
    for (const series of groupByFields(episodes, applicationOf)) {
      for (const episode of series) yield { ...findingOf(episode), series };
    }
  },
};

function findingOf(episode: AbortEpisode): Finding {
  const { run, doubt, producer, topics, group, readers, explainedBy, first, last } = episode;
  const total = run.aborts + run.commitsAtEnd - run.commitsAtStart;
  const clients = producer ? [producer.client] : [];
  const groups = group ? [group] : [];
  const resources = producer ? [{ typeName: 'TRANSACTIONAL_ID', name: producer.transactionalId }] : [];
  // A marker comes from the coordinator, or goes to a consumer.
  const sender = episode.partition === null ? senderFields(run.request) : producer && { clientId: producer.client.id };

  return {
    title: message`${say.number(run.aborts)} of ${say.pluralize(total, 'transaction')} of ${nameOf(episode)} were aborted in ${say.duration(lengthMillis(run))}`,
    seen: [sourceSentence(episode)],
    impact: impactSentence(episode),
    outcome: outcomeSentence(episode),
    action: adviceFor(episode),
    followUp: message`check that the application wrote the aborted records again`,
    about: { clients: [...clients, ...readers], topics, groups, resources },
    count: run.aborts,
    first,
    last,
    ...sender,
    evidence: evidenceOfRequests([run.request, run.lastRequest]),
    course: [{ first, last, count: run.aborts, pauses: run.pauses, successes: commitsAfter(run) }],
    harm: doubt === null ? { kind: 'blocked', clients: 1 + readers.length, millis: lengthMillis(run) } : null,
    ...(doubt && DOUBTS[doubt]),
    subjects: [...readers, ...groups],
    explainedBy,
  };
}

function nameOf({ run, producer }: AbortEpisode): Message {
  return producer ? say.client(producer.client) : message`producer id ${run.producerId}`;
}

function sourceSentence({ producer, partition }: AbortEpisode): Message {
  const id = producer ? message` for transactional.id ${say.quoted(producer.transactionalId)}` : '';
  if (partition === null) return message`the client asked for each abort itself, with EndTxn${id}`;
  return message`these are counted from the transaction markers${id} in ${say.partitions([partition])}`;
}

function impactSentence({ topics, readers }: AbortEpisode): Message {
  const example = readers.length > 0 ? message`, such as ${say.clients(readers)},` : '';
  const where = topics.length > 0 ? message` in ${say.topics(topics)}` : '';
  return message`consumers with isolation.level=read_committed${example} get none of the aborted records${where}`;
}

/** Some transactions commit even while most are aborted, so one commit ends nothing. */
function commitsAfter({ nextCommitAt, outcomes: { lastCommitAt } }: AbortRun): Successes | null {
  return nextCommitAt && lastCommitAt && { first: nextCommitAt, last: lastCommitAt, timeToFailMillis: 0 };
}

function outcomeSentence({ run, last }: AbortEpisode): Message | null {
  const { outcomes } = run;
  const commits = outcomes.commits - run.commitsAtEnd;
  if (commits === 0) return null;

  const total = commits + outcomes.aborts - run.abortsAtStart - run.aborts;
  const duration = say.duration(elapsed(last, outcomes.request.answeredAt));
  return message`in the next ${duration}, ${say.number(commits)} of ${say.pluralize(total, 'transaction')} committed`;
}

function adviceFor({ run, producer }: AbortEpisode): Message {
  const cure = message`for the error that precedes each abort, and fix that. Then check that the application writes the aborted records again`;
  if (producer) return message`look in the log of ${say.clientOnHost(producer.client)} ${cure}`;

  return message`find the transactional.id of producer id ${run.producerId} (${KAFKA_COMMANDS.listTransactions}). Look in that producer's log ${cure}`;
}
