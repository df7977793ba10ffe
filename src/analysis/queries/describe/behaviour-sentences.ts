import { groupBy, maxOf, sumOf, unique } from '../../../base/collections.ts';
import type { Percentiles } from '../../../contract/rows.ts';
import { DESCRIBE_CONFIGS, METADATA, PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Sentences } from '../../findings/rule.ts';
import { type ClientBehaviour, RIGHT_AFTER_MILLIS } from '../../model/details/client-behaviour.ts';
import type { ApiUsage } from '../../model/details/request-log.ts';
import { Writer } from '../../model/details/writers.ts';
import { isOffScale } from '../../model/percentiles.ts';
import * as say from '../../wording/say.ts';
import { count, quantityText } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { millis } from '../shared/table.ts';

/** Where the time of some clients goes, and what they ask for. `usages` are all their requests. */
export function behaviourSentences(facts: ScopeFacts, usages: readonly ApiUsage[]): Sentences {
  const clients = unique(usages, ({ request }) => request.client);
  const all = clients.flatMap((client) => facts.details.behaviours.get(client) ?? []);
  const sum = (member: 'sharedConnections' | 'producesDuringFetch' | 'producesAfterFetch' | 'forAllKeys' | 'forAllTopics') =>
    sumOf(all, (each) => each[member]);
  const ofApi = (apiKey: number) => usages.filter(({ request }) => request.apiKey === apiKey);
  const share = (part: number, apiKey: number) =>
    message`${say.number(part)} of ${say.number(sumOf(ofApi(apiKey), ({ requests }) => requests))} ${say.api(apiKey)} requests`;
  const refreshes = ofApi(METADATA).map(({ lastSent }) => lastSent);
  const age = Writer.recordAgesOf(clients.flatMap((client) => facts.details.writers.ofClient(client)));
  const forAllTopics = sum('forAllTopics') > 0 ? message`; ${share(sum('forAllTopics'), METADATA)} were for all topics` : [];
  return [
    waitingSentence(facts, usages, all),
    age && ageSentence(age),
    sum('sharedConnections') > 0 &&
      message`${say.pluralize(sum('sharedConnections'), 'connection')} carried both Produce requests and Fetch requests that waited up to ${say.duration(maxOf(all, (each) => each.sharedWaitMillis))}`,
    sum('sharedConnections') > 0 &&
      message`${share(sum('producesAfterFetch'), PRODUCE)} were sent within ${say.duration(RIGHT_AFTER_MILLIS)} after the response to a Fetch on the same connection`,
    sum('sharedConnections') > 0 &&
      (sum('producesDuringFetch') === 0
        ? literal('no Produce request was sent while a Fetch was waiting on its connection')
        : message`${share(sum('producesDuringFetch'), PRODUCE)} were sent behind a waiting Fetch, which a broker answers first`),
    refreshes.length > 0
      ? message`it last asked for Metadata at ${facts.when(spanOf(refreshes).last)}${forAllTopics}`
      : literal('the capture has no Metadata request from it'),
    ofApi(DESCRIBE_CONFIGS).length > 0 && message`${share(sum('forAllKeys'), DESCRIBE_CONFIGS)} were for all keys`,
  ];
}

/** Requests of several APIs can wait at the same time, so the shares may add up to more than 100 %. */
function waitingSentence(facts: ScopeFacts, usages: readonly ApiUsage[], all: readonly ClientBehaviour[]): Message | false {
  const activeMillis = sumOf([...groupBy(usages, ({ request }) => request.client).values()], (own) => {
    const { first, last } = spanOf(own.map(({ request, last }) => ({ first: request.sentAt, last })));
    return elapsed(first, last);
  });
  const shares = Array.from(
    groupBy(usages, ({ request }) => request.apiKey),
    ([apiKey, same]) => ({
      apiKey,
      percent: (100 * 1000 * sumOf(all, ({ waits }) => waits.get(apiKey)?.seconds ?? 0)) / activeMillis,
      lacksResponses: same.some((each) => each.unanswered + each.notCaptured > 0),
    }),
  );
  const texts = shares
    .filter(({ percent }) => percent >= 1)
    .sort((one, other) => other.percent - one.percent)
    .map(
      ({ apiKey, percent, lacksResponses }) =>
        message`${say.api(apiKey)} ${quantityText(facts, count(lacksResponses ? Math.floor(percent) : Math.round(percent), lacksResponses)) ?? ''}%`,
    );
  return texts.length > 0 && message`time spent waiting for responses: ${say.joined(', ', ...texts)}`;
}

function ageSentence({ p50, max }: Percentiles): Message {
  const oldest = isOffScale(max) ? [] : message`; at most ${millis(max) ?? ''}`;
  return message`when sent, a batch's first record was ${isOffScale(p50) ? 'at least ' : ''}${millis(p50) ?? ''} old (median${oldest})`;
}
