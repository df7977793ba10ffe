import { groupBy, maxOf } from '../../../base/collections.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { valueMessage } from '../../../configs/wording.ts';
import { misplacedText } from '../../../protocol/schema/config-keys.ts';
import { listItems } from '../../../protocol/schema/config-verdicts.ts';
import { decidingConfigs } from '../../../protocol/schema/deciding-configs.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { literal, message } from '../../../wording/message.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import type { Sentences } from '../../findings/rule.ts';
import { secondsOf } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { clientOffsetsInTopics } from './lookups.ts';
import type { ScopeFacts, SeenOffsets } from './scope-facts.ts';

/** The default of `log.retention.check.interval.ms`. Any record may outlive its retention by this much. */
const RETENTION_CHECK_MILLIS = 300_000;

/** Something in the capture that the configs of a resource explain. */
export interface ConfigSymptom {
  readonly keys: readonly string[];
  readonly sentences: Sentences;
}

export function symptomsOf(facts: ScopeFacts, configured: Configured): ConfigSymptom[] {
  return [...(configured.resource.type === TOPIC ? oldRecords(facts, configured) : []), ...misplacedKeys(facts, configured)];
}

/** Records that were read although they were older than the retention of that time. */
function oldRecords(facts: ScopeFacts, configured: Configured): ConfigSymptom[] {
  const { model } = facts;
  const { resource, server } = configured;
  const topic = topicOfConfig(model, configured);
  const reads = clientOffsetsInTopics(facts, [topic]);
  const tooOld = reads.flatMap(({ began, request, times }: SeenOffsets) => {
    const at = (began?.request ?? request).sentAt;
    const [retention, policy] = ['retention.ms', 'cleanup.policy'].map(
      (key) => model.configs.undisputedValueAt(resource, key, at, server)?.value,
    );
    const ageMillis = secondsOf(at) * 1000 - times.oldest;
    if (retention === undefined || Number(retention) < 0 || !listItems(policy ?? 'delete').includes('delete')) return [];
    return ageMillis > Number(retention) + RETENTION_CHECK_MILLIS ? { ageMillis, retention } : [];
  });
  const greatestAge = maxOf(tooOld, ({ ageMillis }) => ageMillis);
  const oldest = tooOld.find(({ ageMillis }) => ageMillis === greatestAge);
  if (oldest === undefined) return [];
  const segmentMillis = Number(model.configs.undisputedValueAt(resource, 'segment.ms', undefined, server)?.value);
  const sentences = [
    message`records with a timestamp ${say.duration(greatestAge)} old were read, although retention.ms was ${valueMessage('retention.ms', oldest.retention)}`,
    literal('a broker deletes only whole segments, and only when their newest record has expired'),
    literal('a segment takes new records until it reaches segment.ms or segment.bytes'),
    segmentMillis > greatestAge && literal('these records are younger than segment.ms, so their segment may still be the active one'),
  ];
  return [{ keys: decidingConfigs.recordsOutliveRetention, sentences }];
}

/** A broker leaves a key of another resource type out of its response, without an error (`ConfigHelper.createResponseConfig`). */
function misplacedKeys({ scope }: ScopeFacts, { resource }: Configured): ConfigSymptom[] {
  const absent = resource.descriptions.flatMap(({ absentKeys, first, last }) => (scope.overlaps(first, last) ? absentKeys : []));
  return Array.from(groupBy(new Set(absent), (key) => misplacedText(resource.type, key))).flatMap(([reason, keys]) => {
    if (reason === null) return [];
    const asked = message`a client asked for ${say.list(keys.map(say.configKey))}, and got no value`;
    return { keys: [], sentences: [message`${asked}: ${keys.length === 1 ? 'it' : 'each'} is ${literal(reason)}`] };
  });
}
