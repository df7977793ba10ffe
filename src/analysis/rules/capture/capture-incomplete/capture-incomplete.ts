import { nonBreaking } from '../../../../base/text/no-break.ts';
import type { SummaryRecord } from '../../../../contract/records.ts';
import { isOneWay, totalOf, undecryptedConnections } from '../../../../contract/unread.ts';
import { literal, message } from '../../../../wording/message.ts';
import { undecryptedRemedy } from '../../../../wording/tls.ts';
import { ALL_ENCRYPTED, oneWayAdvice } from '../../../../wording/unread.ts';
import { isExpectedToBeKafka } from '../../../entities/brokers/kafka-servers.ts';
import { tcpConnections } from '../../../entities/connections/connections.ts';
import type { Rule } from '../../../findings/rule.ts';
import { onlyCapturedSide } from '../../../inference/capture/tcp-coverage.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { Defect } from './capture-defect.ts';
import { missingData } from './missing-data.ts';
import { limitReached, skippedConnections } from './reached-limits.ts';

/** The fields of a defect that is reported, but not as a problem. */
const HARMLESS = { harm: null };

export const captureIncomplete: Rule = {
  code: 'capture-incomplete',
  docs: {
    title: 'Incomplete or encrypted capture',
    what:
      'Packets or one direction of connections are missing, files are apart in time or not in time order, or connections are encrypted. ' +
      'Or nothing is Kafka, or a limit of kafka-dissect was reached. ' +
      'Other findings may be missing for that reason.',
    routineWhen: 'What is missing does not concern your question.',
    action: 'Capture again with -s 0 and a larger buffer (-B), give the TLS secrets with --keylog, or narrow the question with filters.',
  },
  *find(model) {
    const { record, start, end } = model.capture;
    if (record === null) return;

    for (const defect of defectsOf(model, record)) {
      const harm = { kind: 'unseen', count: defect.count } as const;
      // A defect of the capture is no fault that goes on in the cluster.
      yield { first: start, last: end, about: {}, evidence: { view: 'summary', rows: 'capture' }, harm, course: [], ...defect };
    }
  },
};

function defectsOf(model: Model, record: SummaryRecord): Defect[] {
  // Which packets are missing can be told only once the file is sorted.
  const orderDefect = unsortedFiles(record);
  const dataDefects = orderDefect ? [orderDefect] : missingData(model, record);
  const directionDefect = missingDirection(model, record);
  const defects = [...dataDefects, directionDefect, skippedConnections(model), limitReached(model)].filter((each) => each !== null);
  if (record.connections.kafka > 0) return defects;

  // The lack of Kafka connections is a defect of its own, unless another defect explains it.
  const isEmptyBecauseDamaged = record.packets === 0 && dataDefects.length > 0;
  const isUnrecognisedBecauseOneWay = record.packets > 0 && directionDefect !== null;
  if (isEmptyBecauseDamaged || isUnrecognisedBecauseOneWay) return defects;

  const encrypted = allEncrypted(record);
  if (encrypted !== null) return [...defects, encrypted];

  // The client's traffic was captured, and `not-a-kafka-client` says what is wrong with it.
  const hasMalformedClient = model.connections.foreign.all().some(({ mistake }) => mistake !== undefined);
  return hasMalformedClient ? defects : [...defects, noKafkaTraffic(model, record)];
}

function unsortedFiles({ unread }: SummaryRecord): Defect | null {
  const unsorted = unread.find(({ diagnostic }) => diagnostic === 'capture-unsorted');
  if (unsorted === undefined) return null;
  return {
    title: message`the capture's packets are not in time order: sort it with reordercap`,
    impact: message`findings may be missing or false, above all those about gaps and the network`,
    action: "Run reordercap IN.pcap OUT.pcap, or give the capture's parts as separate files.",
    probableCause: message`several files were concatenated in the wrong order, as mergecap -a or cat can do`,
    count: unsorted.count,
  };
}

/**
 * Connections of which only one direction was captured. This is a problem only if no connection is complete. Otherwise a sidecar or NAT may
 * have forwarded their traffic on the connections that were read.
 */
function missingDirection(model: Model, record: SummaryRecord): Defect | null {
  const oneWay = record.unread.filter(isOneWay);
  if (oneWay.length === 0) return null;

  const { count } = totalOf(oneWay);
  const onlySide = onlyCapturedSide(model);
  const missingSides = oneWay.map((entry) => {
    const side = entry.diagnostic === 'requests-not-captured' ? 'requests' : 'responses';
    return message`the ${side} of ${say.pluralize(entry.count, 'connection')}`;
  });
  const mayBeForwarded = record.connections.kafka > 0 && onlySide === null;

  const fields = {
    seen: [
      message`the capture lacks ${say.list(missingSides)}`,
      mayBeForwarded && message`nothing is missing if a sidecar or NAT forwarded their traffic on the connections that were read`,
    ],
    more: oneWayAdvice(record).map(literal),
    action: `The capture filter may be why, if it has "src" or "dst", or a port that a sidecar or NAT changes. To record both directions, capture with ${nonBreaking('-i any')} and the filter "tcp".`,
    count,
  } as const;

  if (onlySide !== null) return { title: message`the capture is incomplete: it has only the ${onlySide}`, ...fields };
  return { title: message`only one direction of ${say.pluralize(count, 'connection')} was captured`, ...fields, ...HARMLESS };
}

function allEncrypted({ unread }: SummaryRecord): Defect | null {
  const undecrypted = undecryptedConnections(unread);
  if (undecrypted.length === 0) return null;
  return {
    count: 1,
    ...HARMLESS,
    title: literal(ALL_ENCRYPTED),
    seen: [message`${say.pluralize(totalOf(undecrypted).count, 'TLS connection')} could not be decrypted`],
    action: literal(undecryptedRemedy(undecrypted)),
    isAboutKeys: true,
  };
}

function noKafkaTraffic(model: Model, { packets, connections }: SummaryRecord): Defect {
  const hasTls = connections.tls > 0;
  const hasConnectionAttempts = hasTls || tcpConnections(model).some(({ server }) => isExpectedToBeKafka(model, server));
  const captureAgain = message`capture again while a client is active, on all interfaces (tcpdump -i any) and with the broker's port in the filter`;
  return {
    count: 1,
    ...HARMLESS,
    title: message`the capture has no ${packets === 0 ? 'packets' : 'Kafka connection'}`,
    isAboutNoKafka: true,
    seen: [message`no Kafka request could be read`, hasTls && message`no TLS connection carried a Kafka request`],
    action: hasConnectionAttempts ? message`if the client's connections failed, fix that first. Otherwise ${captureAgain}` : captureAgain,
  };
}
