import { durationText, pluralize } from '../../base/text/quantities.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../../request/instants.ts';
import { joined } from '../../wording/exchanges/words.ts';
import { wereSimilarConnectionsDropped } from '../entities/connections/connection-counts.ts';
import type { CapturedConnection } from '../entities/connections/connections.ts';
import { isTls } from '../entities/connections/first-bytes.ts';
import { isHandshakeUnfinished } from '../inference/connections/opaque-tls.ts';
import { connectionsText } from './connection-steps.ts';
import { entryOn, type NetworkEntry } from './network-entry.ts';
import { mergeRules } from './step.ts';

// What `trace` shows of a connection without a readable request. Entries with equal merge keys share a line, whose text gets their count.

const CLOSERS = {
  closed: 'one side',
  'closed-by-client': 'client',
  'closed-by-server': 'server',
  'reset-by-network': 'a firewall or proxy',
};

/** Long enough for a TLS handshake and a failed login, but too short for real work. */
const BRIEF_MILLIS = 2000;

/** The stages at which a connection without a readable request may be closed. */
const STAGES = {
  empty: 'with no data in the capture',
  unanswered: 'without a reply',
  handshake: 'during the TLS handshake',
  brief: `within ${durationText(BRIEF_MILLIS)}`,
  other: '',
};

export function unreadConnectionEntries(connection: CapturedConnection): NetworkEntry[] {
  const { outcome, ended } = connection;
  if (outcome === 'refused' || outcome === 'unanswered') return [failedAttemptEntry(connection)];

  const opening = openingEntries(connection);
  if (outcome === 'open' || ended === null) return opening;

  const whoClosed = `${CLOSERS[outcome]} ${connection.isReset ? 'reset' : 'closed'}`;
  if (isStartCaptured(connection) && isEmpty(connection)) return [emptyConnectionEntry(connection, ended, whoClosed)];
  return [...opening, closingEntry(connection, ended, whoClosed)];
}

function isStartCaptured({ synCount }: CapturedConnection): boolean {
  return synCount > 0;
}

function isEmpty({ clientBytes, serverBytes }: CapturedConnection): boolean {
  return clientBytes + serverBytes === 0;
}

/** The count is a lower bound if similar connections were dropped at the limit. */
function connectionCountText(connection: CapturedConnection, count: number): string {
  return wereSimilarConnectionsDropped(connection) ? `at least ${pluralize(count, 'connection')}` : connectionsText(count);
}

function failedAttemptEntry(connection: CapturedConnection): NetworkEntry {
  const { outcome, first, last } = connection;
  const failure = outcome === 'refused' ? 'server refused' : 'no reply to the SYNs of';
  const text = (count: number) => `${failure} ${connectionCountText(connection, count)}`;
  return entryOn(connection, { mergeKey: [outcome], mergeRule: mergeRules.fault, first, last, text });
}

/** One entry for a connection that was opened and closed without data. */
function emptyConnectionEntry(connection: CapturedConnection, ended: PacketPosition, whoClosed: string): NetworkEntry {
  const { outcome, isReset, first } = connection;
  const mayBeClosedByClient = outcome === 'closed-by-client' || outcome === 'closed';
  return entryOn(connection, {
    mergeKey: ['empty', outcome, isReset],
    mergeRule: mayBeClosedByClient ? mergeRules.background : mergeRules.fault,
    first,
    last: ended,
    text: (count) => `${whoClosed} ${connectionCountText(connection, count)} before any data`,
  });
}

/** Says that a connection was opened, or used if it was open before. Empty if the capture has neither data nor a reply to a SYN. */
function openingEntries(connection: CapturedConnection): NetworkEntry[] {
  const { answer, first, last } = connection;
  const hasHandshake = isStartCaptured(connection) && answer !== null;
  if (isEmpty(connection) && !hasHandshake) return [];

  const verb = isStartCaptured(connection) ? 'opened' : 'used';
  const mergeKey = [verb, isEmpty(connection), isTls(connection.clientFirstBytes)];
  const text = (count: number) => `${verb} ${connectionCountText(connection, count)} (${contentText(connection)})`;
  if (verb === 'opened') return [entryOn(connection, { mergeKey, mergeRule: mergeRules.connect, first, text })];
  return [entryOn(connection, { mergeKey, mergeRule: mergeRules.background, first, last, text })];
}

function contentText(connection: CapturedConnection): string {
  if (isEmpty(connection)) return 'no data';
  return isTls(connection.clientFirstBytes) ? 'TLS, no readable request' : 'no readable request';
}

function closingEntry(connection: CapturedConnection, ended: PacketPosition, whoClosed: string): NetworkEntry {
  const stage = closingStageOf(connection);
  return entryOn(connection, {
    mergeKey: [connection.outcome, connection.isReset, stage],
    mergeRule: mergeRules.close,
    first: ended,
    text: (count) => joined(' ', whoClosed, connectionCountText(connection, count), STAGES[stage]),
  });
}

function closingStageOf(connection: CapturedConnection): keyof typeof STAGES {
  const { serverBytes, outcome, first, ended } = connection;
  if (isEmpty(connection)) return 'empty';
  if (!isStartCaptured(connection)) return 'other';
  if (serverBytes === 0 && outcome === 'closed-by-server') return 'unanswered';
  if (isHandshakeUnfinished(connection)) return 'handshake';
  return elapsed(first, ended) < BRIEF_MILLIS ? 'brief' : 'other';
}
