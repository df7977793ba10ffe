import type { Trait } from '../../../../contract/profile-row.ts';
import { message } from '../../../../wording/message.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { ClientFacts } from './client-facts.ts';
import { endingClause, endsWithoutLeaving } from './ending-clause.ts';
import type { ProfileSentence } from './line.ts';

/**
 * The sentence of a client's profile on how often it restarted or rejoined, and how it ended. Null if it just kept running. The traits of a
 * sentence, such as `ended` or `silent`, are tags that mark the client as unusual.
 */
export function lifeCycleLine(model: Model, facts: ClientFacts): ProfileSentence | null {
  const { profile, members, departures } = facts;
  const { starts, restarts, quickRuns } = profile.lifeCycle;
  const removalCount = members.filter((member) => member.end?.how === 'removed').length;
  const joinCount = members.filter(({ isNew }) => isNew).length;
  // A departure is a disconnect without leaving the group. A departure at the client's very end is reported by `ending` instead.
  const earlierDepartureCount = endsWithoutLeaving(facts) ? departures.length - 1 : departures.length;
  const ending = endingClause(model, facts);

  const text = say.joined(
    '; ',
    restarts > 0 && message`restarted ${say.times(restarts)}`,
    quickRuns > 0 && message`bootstrapped again ${say.times(quickRuns)} right after closing its connections`,
    removalCount > 0 && message`was removed from its group ${say.times(removalCount)}`,
    // One join as a new member is normal for each start of the client, and also for a client whose start was not captured.
    joinCount > Math.max(1, starts) && message`joined as a new member ${say.times(joinCount)}`,
    earlierDepartureCount > 0 && message`disconnected ${say.times(earlierDepartureCount)} without leaving its group`,
    ending?.text,
  );
  if (text.length === 0) return null;
  return { text, traits: unusualTraits(facts, ending) };
}

function unusualTraits(facts: ClientFacts, ending: ProfileSentence | null): Trait[] {
  const { profile, members, departures, writes, reads } = facts;

  // Restarts and closes are marked as unusual only for applications: not for brokers, nor for tools, which normally run briefly.
  const isBroker = profile.client.nodeId !== null;
  const isTool = writes.length === 0 && reads.length === 0 && members.length === 0;
  if (isBroker || isTool) return [];

  // Kafka Streams stays in its group on purpose, so that a restart moves no tasks (`internal.leave.group.on.close`).
  const isStreams = profile.settings.get('partition.assignment.strategy')?.includes('stream') === true;
  const hasUnusualDeparture = departures.length > 0 && !isStreams;
  const endsWithUnusualDeparture = hasUnusualDeparture && endsWithoutLeaving(facts);

  const traits: Trait[] = [];
  if (profile.lifeCycle.restarts > 0) traits.push('restarted');
  if (hasUnusualDeparture) traits.push('closed-without-leaving');
  // If the client ended with an unusual departure, `closed-without-leaving` takes the place of the trait `ended`.
  if (ending !== null && !endsWithUnusualDeparture) traits.push(...ending.traits);
  return traits;
}
