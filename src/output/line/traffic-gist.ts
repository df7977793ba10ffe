import type { Decoded } from '../../decode/decoded.ts';
import { ENTRY_WORDS } from '../../decode/decoded.ts';
import { firstError } from '../../decode/first-error.ts';
import { type Bodies, viewOf } from '../../decode/views.ts';
import { auxAt, NO_ENTRY } from '../../decode/walk.ts';
import type { DecodedExchange } from '../../kafka/decoded-exchange.ts';
import { FETCH, SHARE_FETCH } from '../../schema/api-keys.ts';
import { codeName } from '../../schema/enums.ts';
import { errorNames } from '../../schema/error-codes.ts';
import { counted } from '../words.ts';
import { type Mentions, mentionsOf, type Place } from './mentions.ts';

// The gist of exchanges that aren't about configs. Texts may hold bytes from the wire.

/** Names and partitions that are spelled out. */
const LISTED = 3;

/** What the names of fields don't give away. */
const details: { readonly [Name in keyof Bodies]?: (body: Bodies[Name]) => string } = {
  ApiVersionsRequest: ({ clientSoftwareName = '', clientSoftwareVersion = '' }) => `${clientSoftwareName} ${clientSoftwareVersion}`.trim(),
  EndTxnRequest: ({ committed }) => (committed ? 'commit' : 'abort'),
  FindCoordinatorRequest: ({ keyType, key = '', coordinatorKeys = [key] }) =>
    names(keyType === 1 ? 'transactional id' : 'group', coordinatorKeys),
  MetadataRequest: ({ topics }) => (topics === null ? 'all topics' : ''),
  SaslHandshakeRequest: ({ mechanism }) => mechanism,
  ConsumerGroupHeartbeatResponse: ({ memberEpoch }) => `epoch ${memberEpoch}`,
  DescribeTopicPartitionsResponse: ({ topics }) => counted(topics.length, 'topic'),
  FindCoordinatorResponse: ({ nodeId, coordinators }) =>
    names(
      'broker',
      (coordinators ?? [{ nodeId }]).map((each) => String(each.nodeId)),
    ),
  InitProducerIdResponse: ({ producerId, producerEpoch }) => `producer id ${producerId}, epoch ${producerEpoch}`,
  JoinGroupResponse: ({ generationId }) => `generation ${generationId}`,
  MetadataResponse: ({ brokers, topics }) => `${counted(brokers.length, 'broker')}, ${counted(topics.length, 'topic')}`,
};

/** `orders-0: 5 records`, `group billing orders-0 @125`, `topics a, b, c +4`; empty where it names nothing. */
export function requestGist(request: Decoded, decoded: DecodedExchange): string {
  const { groups, topics, places, transactionalId } = mentions(request, decoded);
  let text = names('group', groups);
  const what = places.length > 0 ? listed(places, (place) => placeText(place, true, false)) : names('topic', topics);
  text = joined(text, what) || (transactionalId ?? '');
  return joined(text, detailOf(request));
}

/** `offset 120`, `orders-0: 5 records @120-124`, `orders-1: NOT_LEADER_OR_FOLLOWER`, `ok`. */
export function responseGist(response: Decoded, decoded: DecodedExchange): { text: string; isBad: boolean } {
  const errors = errorsOf(response);
  const detail = errors === '' ? detailOf(response) : '';
  if (detail !== '') return { text: detail, isBad: false };
  const { places } = mentions(response, decoded);
  const { apiKey } = response.plan;
  const isFetch = apiKey === FETCH || apiKey === SHARE_FETCH;
  // A fetch session, and a request for all partitions, get some that the request didn't name.
  const isNamed = places.length > 1 || (places.length === 1 && !isOnlyPlace(places[0] as Place, decoded));
  if (errors !== '') {
    const failed = isNamed
      ? listed(
          places.filter(({ errorCode }) => errorCode !== 0),
          nameOf,
        )
      : '';
    return { text: failed === '' ? errors : `${failed}: ${errors}`, isBad: true };
  }
  const told = places.filter(({ offset, batches }) => (isFetch ? batches?.bytes || batches?.problem : offset !== null));
  const nothing = response.error !== null ? 'cut' : isFetch ? 'no records' : 'ok';
  return { text: listed(told, (place) => placeText(place, isNamed, true)) || nothing, isBad: false };
}

function mentions(message: Decoded, { exchange, context }: DecodedExchange): Mentions {
  const frame = message.plan.side === 'request' ? exchange.request : exchange.response;
  return mentionsOf(message, context?.topics, Boolean(frame?.omittedBytes));
}

function isOnlyPlace({ topic, partition }: Place, decoded: DecodedExchange): boolean {
  const places = decoded.request === null ? [] : mentions(decoded.request, decoded).places;
  return places.length === 1 && places[0]?.topic === topic && places[0].partition === partition;
}

function detailOf(message: Decoded): string {
  const detail = details[message.plan.name as keyof Bodies] as ((body: unknown) => string) | undefined;
  return detail === undefined || message.error !== null ? '' : detail(viewOf(message));
}

/** The names of its errors, at any depth. */
function errorsOf(response: Decoded): string {
  let at = firstError(response);
  if (at === NO_ENTRY) return '';
  const codes = new Set<number>();
  for (; at !== NO_ENTRY; at = firstError(response, undefined, at + ENTRY_WORDS)) codes.add(auxAt(response, at));
  return listed([...codes], (code) => codeName(errorNames, code));
}

function nameOf({ topic, partition }: Place): string {
  return `${topic}-${partition}`;
}

/** A producer's batches have no offsets yet. */
function placeText(place: Place, isNamed: boolean, isResponse: boolean): string {
  const { offset, batches } = place;
  if (batches === null) {
    if (offset === null) return nameOf(place);
    if (isResponse && offset < 0) return isNamed ? `${nameOf(place)}: no offset` : 'no offset';
    return isNamed ? `${nameOf(place)} @${offset}` : `offset ${offset}`;
  }
  const { count, records, bytes, firstOffset, nextOffset, problem } = batches;
  const what = problem !== null ? 'uncounted records' : count === 0 && bytes > 0 ? 'control batch' : counted(records, 'record');
  const where = !isResponse || bytes === 0 ? '' : ` @${firstOffset}${nextOffset > firstOffset + 1 ? `-${nextOffset - 1}` : ''}`;
  return `${isNamed ? `${nameOf(place)}: ` : ''}${what}${where}`;
}

function names(noun: string, all: readonly string[]): string {
  return all.length === 0 ? '' : `${noun}${all.length === 1 ? '' : 's'} ${listed(all, (name) => name)}`;
}

function listed<Item>(items: readonly Item[], textOf: (item: Item) => string): string {
  let text = '';
  for (let at = 0; at < items.length && at < LISTED; at++) text += (at === 0 ? '' : ', ') + textOf(items[at] as Item);
  return items.length > LISTED ? `${text} +${items.length - LISTED}` : text;
}

function joined(one: string, other: string): string {
  return one === '' || other === '' ? one + other : `${one} ${other}`;
}
