import { brokerBounds, type ConfigKey, configKeys, type KeyOwner, overridingKeys } from '../../../protocol/schema/config-keys.ts';
import { brokerKeyDocs } from './broker.ts';
import { clientMetricsKeyDocs } from './client-metrics.ts';
import { adminKeyDocs, clientKeyDocs, consumerKeyDocs, producerKeyDocs } from './clients.ts';
import { groupKeyDocs } from './group.ts';
import type { KeyDocsTable } from './key-docs.ts';
import { tlsKeyDocs } from './tls.ts';
import { topicKeyDocs } from './topic.ts';

export interface KeyDescription {
  readonly text: string;
  readonly dependsOn: readonly Pick<ConfigKey, 'owner' | 'name'>[];
}

export const keyDocsByOwner: Readonly<Record<KeyOwner, KeyDocsTable>> = {
  topic: topicKeyDocs,
  broker: { ...tlsKeyDocs, ...brokerKeyDocs },
  group: groupKeyDocs,
  'client-metrics': clientMetricsKeyDocs,
  producer: { ...tlsKeyDocs, ...clientKeyDocs, ...producerKeyDocs },
  consumer: { ...tlsKeyDocs, ...clientKeyDocs, ...consumerKeyDocs },
  admin: { ...tlsKeyDocs, ...clientKeyDocs, ...adminKeyDocs },
};

/** What a key does; null for a key without a description. */
export function describeKey(key: ConfigKey): KeyDescription | null {
  return ownDescription(key) ?? describeDefault(key) ?? describeBound(key);
}

function ownDescription({ owner, name }: ConfigKey): KeyDescription | null {
  const docs = keyDocsByOwner[owner][name];
  if (docs === undefined) return null;
  const dependsOn = (docs.dependsOn ?? []).map((reference) => {
    const [first = '', second] = reference.split(':');
    return second === undefined ? { owner, name: first } : { owner: first as KeyOwner, name: second };
  });
  return { text: docs.text, dependsOn };
}

/** A broker's key on which a topic's or a group's falls back. Where both have one name, the other's text is already on the page. */
function describeDefault(key: ConfigKey): KeyDescription | null {
  const [overriding] = overridingKeys(key);
  if (overriding === undefined) return null;
  const text = `The default for ${overriding.owner}s that do not set ${overriding.name}.`;
  const described = overriding.name === key.name ? null : ownDescription(overriding);
  return described === null ? { text, dependsOn: [] } : { ...described, text: `${text} ${described.text}` };
}

/** A broker's key that limits a group's. */
function describeBound(key: ConfigKey): KeyDescription | null {
  for (const bounded of [...configKeys().values()].flat()) {
    const { min, max } = brokerBounds(bounded);
    if (key === min || key === max)
      return { text: `Brokers refuse to set a group's ${bounded.name} ${key === min ? 'lower' : 'higher'} than this.`, dependsOn: [] };
  }
  return null;
}
