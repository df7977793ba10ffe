import { CREATE_TOPICS, INCREMENTAL_ALTER_CONFIGS } from '../../protocol/schema/api-keys.ts';
import type { ConfigEdit } from '../semantics/values.ts';
import { listsAllKeys } from './completeness.ts';
import type { ConfigResource, ConfigWrite, ResourceDescription } from './facts.ts';

/** The controller may have applied a request even though its response is this error. */
export const REQUEST_TIMED_OUT = 7;

export function isAccepted({ errorCode, validateOnly }: ConfigWrite): boolean {
  return errorCode === 0 && !validateOnly;
}

/** Whether a request was accepted, or its outcome is unknown. */
export function mayBeApplied({ errorCode, validateOnly }: ConfigWrite): boolean {
  return !validateOnly && (errorCode === null || errorCode === 0 || errorCode === REQUEST_TIMED_OUT);
}

export function isCreation({ apiKey }: ConfigWrite): boolean {
  return apiKey === CREATE_TOPICS;
}

/** Whether a write resets every key that it doesn't name to its default, as AlterConfigs and CreateTopics do (KIP-339). */
export function replacesAll({ apiKey }: ConfigWrite): boolean {
  return apiKey !== INCREMENTAL_ALTER_CONFIGS;
}

/**
 * All descriptions of a resource: first the CreateTopics responses, which also list all configs (KIP-525), then the DescribeConfigs
 * results.
 */
export function allDescriptions(resource: ConfigResource): ResourceDescription[] {
  const created = resource.writes.flatMap((write) => {
    const { server, createdConfigs: configs, answeredAt, client } = write;
    if (configs === null || !isAccepted(write)) return [];
    const isComplete = listsAllKeys(resource, configs);
    return {
      server,
      configs,
      isComplete,
      absentKeys: [],
      isOfController: true,
      first: answeredAt,
      last: answeredAt,
      clientId: client.id,
      count: 1,
      otherClients: null,
    };
  });
  return [...created, ...resource.descriptions];
}

export function leftOut(key: string): ConfigEdit {
  return { key, op: 'REPLACE_ALL', value: null };
}

/** What a write does to a key; null if it keeps it. */
export function editOf(write: ConfigWrite, key: string): ConfigEdit | null {
  return write.edits.find((edit) => edit.key === key) ?? (replacesAll(write) ? leftOut(key) : null);
}
