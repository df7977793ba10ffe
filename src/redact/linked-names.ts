import { textAt } from '../protocol/decode/content.ts';
import type { Decoded } from '../protocol/decode/decoded.ts';
import { auxAt, memberEntry, nodeAt } from '../protocol/decode/walk.ts';
import { apiKeysOf } from '../protocol/schema/api-keys.ts';
import { type ParentEntry, pseudonymAt } from './frame-pseudonyms.ts';
import type { Pseudonyms } from './pseudonyms.ts';

const aclApis = apiKeysOf('CreateAcls', 'DeleteAcls', 'DescribeAcls');
const quotaApis = apiKeysOf('AlterClientQuotas', 'DescribeClientQuotas');
/** `org.apache.kafka.common.resource.ResourceType`: topic, group, transactional id. */
const aclKinds = new Map([
  [2, 'topic'],
  [3, 'group'],
  [5, 'text'],
]);
const ACL_WORDS = /^(\*|User:\*|kafka-cluster)$/;
const QUOTA_WORDS = /^(user|client-id|ip|(producer|consumer)_byte_rate|request_percentage|(controller_mutation|connection_creation)_rate)$/;
const INTERNAL_TOPICS = /^__(consumer_offsets|transaction_state|share_group_state)$/;

/**
 * Like {@link pseudonymAt}, for an extract that will be analysed again. Names that Kafka defines are kept, and a name in an ACL or quota
 * gets the same pseudonym as in other requests. Printed exchanges don't use this, so that their pseudonyms for a given key stay as
 * released.
 */
export function linkedPseudonymAt(decoded: Decoded, index: number, parent: ParentEntry, pseudonyms: Pseudonyms): string | null {
  const { apiKey } = decoded.plan;
  const { jsonName, role } = nodeAt(decoded, index);
  const text = textAt(decoded, index) ?? '';
  const sibling = (name: string) => memberEntry(decoded, parent.index, name);
  if (role === 'topicName' && INTERNAL_TOPICS.test(text)) return null;
  if (aclApis.has(apiKey)) {
    if (ACL_WORDS.test(text)) return null;
    if (jsonName === 'principal') return pseudonyms.principal(text);
    if (jsonName === 'resourceName') return pseudonyms.of(aclKinds.get(auxAt(decoded, sibling('resourceType'))) ?? 'resource', text);
  } else if (quotaApis.has(apiKey)) {
    if (jsonName === 'entityName') return pseudonyms.of(textAt(decoded, sibling('entityType')) === 'user' ? 'user' : 'client', text);
    if (QUOTA_WORDS.test(text)) return null;
  }
  return pseudonymAt(decoded, index, parent, pseudonyms);
}
