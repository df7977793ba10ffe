import type { Resource } from '../../../protocol/decode/resources.ts';
import type { Bodies, PartialBody } from '../../../protocol/decode/views.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';

/** A resource in a request or response about configs. Which fields it has depends on the API, and any may be missing. */
export type ConfigResourceFields = PartialBody<
  Bodies['IncrementalAlterConfigsRequest']['resources'][number] & { name: string; errorCode: number; errorMessage: string | null }
>;

export function resourceOf({ resourceType = TOPIC, resourceName, name }: ConfigResourceFields): Resource {
  return { type: resourceType, name: resourceName ?? name ?? '' };
}

export function resourceKeyOf(entry: ConfigResourceFields): string {
  const { type, name } = resourceOf(entry);
  return `${type} ${name}`;
}
