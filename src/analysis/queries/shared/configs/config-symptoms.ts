import { groupBy } from '../../../../base/collections.ts';
import type { Configured } from '../../../../configs/conclusions/last-values.ts';
import { valueMessage } from '../../../../configs/wording/changes.ts';
import { misplacedText } from '../../../../protocol/schema/config-keys.ts';
import { listItems } from '../../../../protocol/schema/config-verdicts.ts';
import { decidingConfigs } from '../../../../protocol/schema/deciding-configs.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import { literal, message } from '../../../../wording/message.ts';
import { topicOfConfig } from '../../../entities/resources.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { clientOffsetsInTopics } from '../lookups.ts';
import type { ScopeFacts, SeenOffsets } from '../scope-facts.ts';

/** The default of `log.retention.check.interval.ms`. Any record may outlive its retention by this much. */
const RETENTION_CHECK_MILLIS = 300_000;
/** Without a time, the model returns a config's last value. */
const AT_CAPTURE_END = undefined;

/** Something in the capture that the configs of a resource explain. */
export interface ConfigSymptom {
  readonly keys: readonly string[];
  readonly sentences: Sentences;
}

export function symptomsOf(facts: ScopeFacts, configured: Configured): ConfigSymptom[] {
  return [...(configured.resource.type === TOPIC ? oldRecords(facts, configured) : []), ...misplacedKeys(facts, configured)];
}

/** A record that was read although it was older than the topic's `retention.ms` at that time. */
interface ExpiredRecord {
  readonly ageMillis: number;
  readonly retention: string;
}

function oldRecords(facts: ScopeFacts, configured: Configured): ConfigSymptom[] {
  const { model } = facts;
  const { resource, server } = configured;
  const reads = clientOffsetsInTopics(facts, [topicOfConfig(model, configured)]);
  const expiredRecords = reads.flatMap((read) => oldestExpiredRecord(facts, configured, read) ?? []);
  const [oldest] = expiredRecords.sort((one, other) => other.ageMillis - one.ageMillis);
  if (oldest === undefined) return [];

  const segmentMs = model.configs.undisputedValueAt(resource, 'segment.ms', AT_CAPTURE_END, server)?.value;
  const mayBeInActiveSegment = segmentMs !== undefined && oldest.ageMillis < Number(segmentMs);
  const sentences = [
    message`records with a timestamp ${say.duration(oldest.ageMillis)} old were read, although retention.ms was ${valueMessage('retention.ms', oldest.retention)}`,
    literal('a broker deletes only whole segments, and only when their newest record has expired'),
    literal('a segment takes new records until it reaches segment.ms or segment.bytes'),
    mayBeInActiveSegment && literal('these records are younger than segment.ms, so their segment may still be the active one'),
  ];
  return [{ keys: decidingConfigs.recordsOutliveRetention, sentences }];
}

function oldestExpiredRecord({ model }: ScopeFacts, { resource, server }: Configured, read: SeenOffsets): ExpiredRecord | null {
  // Take the earliest time at which the client may have read the record, so as not to overstate its age.
  const firstFetch = read.began?.request;
  const readAt = (firstFetch ?? read.request).sentAt;
  const configValue = (key: string) => model.configs.undisputedValueAt(resource, key, readAt, server)?.value;

  // Records expire only under the policy `delete`, which is the default. A negative retention means that they are kept forever.
  const retention = configValue('retention.ms');
  const policies = listItems(configValue('cleanup.policy') ?? 'delete');
  if (retention === undefined || Number(retention) < 0 || !policies.includes('delete')) return null;

  const ageMillis = secondsOf(readAt) * 1000 - read.times.oldest;
  return ageMillis > Number(retention) + RETENTION_CHECK_MILLIS ? { ageMillis, retention } : null;
}

/**
 * Explains the keys that a client asked for on the wrong type of resource, such as a topic config on a broker. The broker leaves such a key
 * out of its DescribeConfigs response, without an error (`ConfigHelper.createResponseConfig`).
 */
function misplacedKeys({ scope }: ScopeFacts, { resource }: Configured): ConfigSymptom[] {
  const descriptions = resource.descriptions.filter(({ first, last }) => scope.overlapsWindow(first, last));
  const absentKeys = new Set(descriptions.flatMap((description) => description.absentKeys));
  const keysByReason = groupBy(absentKeys, (key) => misplacedText(resource.type, key));

  return [...keysByReason].flatMap(([reason, askedKeys]) => {
    if (reason === null) return [];
    // "a client asked for max.message.bytes, and got no value: it is a topic config, which brokers call message.max.bytes"
    const asked = message`a client asked for ${say.list(askedKeys.map(say.configKey))}, and got no value`;
    return { keys: [], sentences: [message`${asked}: ${askedKeys.length === 1 ? 'it' : 'each'} is ${literal(reason)}`] };
  });
}
