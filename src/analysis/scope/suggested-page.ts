import { filterWords, type SuggestedPage } from '../../base/text/filter-words.ts';
import { SUBJECT_KINDS, type SubjectKind, subjectFilter } from '../../contract/subject-kinds.ts';
import type { Finding } from '../findings/rule.ts';
import type { Scope } from './scope.ts';

/** The page of `describe` for a finding's subject; null if it has no single subject. */
export function suggestedPage(finding: Finding, scope: Scope): SuggestedPage | null {
  const { evidence, first, last } = finding;
  const subject = subjectOf(finding);
  if (subject === null) return null;
  // A page takes no other filter than a time window, which is kept if the whole finding lies within it.
  const { since, until, localTime } = scope.filter?.options ?? {};
  const options = filterWords({ ...subjectFilter(...subject), ...(scope.overlaps(last, first) && { since, until }), localTime });
  // A page has the offsets and the config changes of its subject, but neither single exchanges nor packets.
  const hasEvidence = evidence?.page !== undefined || evidence?.view === 'traffic' || evidence?.view === 'timeline';
  return { command: { words: ['describe'], options }, hasEvidence };
}

/** The first topic, group, client or broker in the title that is the only one of its kind in the finding. */
function subjectOf({ title, about: { topics = [], groups = [], clients = [], brokers = [] } }: Finding): [SubjectKind, string] | null {
  const names = {
    topic: topics.map(({ name }) => name),
    group: groups.map(({ id }) => id),
    client: clients.map(({ id }) => id),
    broker: brokers.map(({ nodeId }) => String(nodeId)),
  };
  for (const part of title) {
    if (typeof part === 'string') continue;
    const [kind, name] = [SUBJECT_KINDS.find((each) => each === part.kind), 'value' in part ? part.value : part.name];
    if (kind && name !== '' && names[kind].length > 0 && names[kind].every((each) => each === name)) return [kind, name];
  }
  return null;
}
