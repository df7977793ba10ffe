import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { GroupDescription } from '../../../model/groups/group-descriptions.ts';
import * as say from '../../../names/say.ts';
import { describedMembersOf } from '../../shared/groups/member-states.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientIdCell, name } from '../../shared/tables/cells.ts';
import { table } from '../../shared/tables/table.ts';
import { prefixedWith } from '../../shared/tables/table-column.ts';
import { assignmentOf, subscriptionOf } from './member-cells.ts';

/**
 * A "description" is the coordinator's response to DescribeGroups or a similar API. This section has the described members whose own
 * requests are not in the capture, or says that the group was described as empty. Null if there is neither to report.
 */
export function describedMemberSection(facts: ScopeFacts, title: string, group: Group): Section | null {
  const description = facts.descriptionOf(group);
  if (description === undefined) return null;

  const members = describedMembersOf(facts, group);
  const areAllCaptured = members.length === 0 && description.members.length > 0;
  if (areAllCaptured) return null;

  const source = descriptionText(facts, description);
  return table(
    facts,
    title,
    members,
    [
      { heading: 'client', of: ({ clientId }) => clientIdCell(clientId) },
      { heading: 'host', of: ({ host }) => say.host(host), titleNoteIfAllEqual: prefixedWith('all on') },
      { heading: 'instance id', of: ({ instanceId }) => (instanceId === null ? null : name('text', instanceId)) },
      { heading: 'subscribed to', of: (member) => subscriptionOf(facts, member), titleNoteIfAllEqual: prefixedWith('each subscribed to') },
      { heading: 'assigned', of: (member) => assignmentOf(facts, member) },
    ],
    {
      note: members.length > 0 ? message`from ${source}; their own requests are not in the capture` : message`none, according to ${source}`,
    },
  );
}

function descriptionText(facts: ScopeFacts, { request, confirmedAt, state }: GroupDescription): Message {
  // `confirmedAt` is the latest response that repeated the description. If that is after the time window, the original response is cited.
  const at = facts.timeText(facts.isBeforeWindowEnd(confirmedAt) ? confirmedAt : request.answeredAt);
  // Kafka's states are single words, which are safe to print. Anything else is marked as captured text, so that `--redact` can replace it.
  const stateName = /^[A-Za-z]+$/.test(state) ? literal(state) : name('text', state);
  return message`${say.api(request.apiKey)} at ${at}, when the group's state was ${stateName}`;
}
