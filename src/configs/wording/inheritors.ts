import { groupBy, groupByFields, type NonEmpty, unique } from '../../base/collections.ts';
import { pluralize } from '../../base/text/quantities.ts';
import { BROKER_LOGGER } from '../../protocol/schema/enums.ts';
import { literal, type Message, message } from '../../wording/message.ts';
import { plainName, resourceTypeName } from '../../wording/resources.ts';
import { loggersText } from '../levels/loggers.ts';
import type { Change } from './changes.ts';

/**
 * `inherited by 40 topics and broker 1 in this capture`, for the changes that followed from a write to a default. The cluster may have
 * more such resources, which nobody described. `nameOf` names a resource that is the only one of its type.
 */
export function inheritorsMessage<Inheritor extends Change>(
  changes: readonly Inheritor[],
  nameOf: (resource: Inheritor['resource']) => Message,
): Message {
  const ofTypeMessage = (ofType: NonEmpty<Inheritor>) => {
    const [{ resource }] = ofType;
    if (resource.type === BROKER_LOGGER) return literal(loggersText(unique(ofType, ({ key }) => key)));

    const count = groupBy(ofType, (change) => change.resource.name).size;
    return count === 1 ? nameOf(resource) : literal(pluralize(count, plainName(resourceTypeName(resource.type))));
  };

  const types = groupByFields(changes, ({ resource }) => resource.type).sort(([one], [other]) => one.resource.type - other.resource.type);
  const names = types.map(ofTypeMessage).reduce((all, next) => message`${all} and ${next}`);
  return message`inherited by ${names} in this capture`;
}
