import type { Configured } from '../../../../configs/conclusions/last-values.ts';
import { BROKER_LOGGER } from '../../../../protocol/schema/enums.ts';
import type { ScopeFacts } from '../scope-facts.ts';
import { configuredResources } from './last-values.ts';

/** If a type has more resources than this, `summary` sums them up, and lists only the overrides of the relevant ones. */
export const MAX_LISTED_RESOURCES = 3;

/** The resources in the DescribeConfigs responses that match the filter, without loggers. */
export function describedResources({ model, scope }: ScopeFacts): Configured[] {
  return configuredResources(model).filter(
    ({ resource }) =>
      resource.type !== BROKER_LOGGER &&
      scope.selectsResource(resource) &&
      resource.descriptions.some(({ first, last }) => scope.selectsPacket(first) || scope.selectsPacket(last)),
  );
}
