import { Details } from '../analysis/model/details/details.ts';
import { admin } from '../analysis/read/admin/admin.ts';
import { describedConfigs } from '../analysis/read/configs/configs.ts';
import { writtenConfigs } from '../analysis/read/configs/written-configs.ts';
import { commits } from '../analysis/read/consumers/commits.ts';
import { fetches } from '../analysis/read/consumers/fetch.ts';
import { requestDetails } from '../analysis/read/details/requests.ts';
import { groupDescriptions } from '../analysis/read/groups/group-descriptions.ts';
import { groupMembers } from '../analysis/read/groups/groups.ts';
import type { Handler, ReadExchange } from '../analysis/read/handler.ts';
import { transactions } from '../analysis/read/producers/transactions.ts';
import { errors } from '../analysis/read/requests/errors.ts';
import { Scope } from '../analysis/scope/scope.ts';
import { SubjectChoice } from '../analysis/scope/subject-choice.ts';
import { groupBy, unique } from '../base/collections.ts';
import type { SummaryRecord } from '../contract/records.ts';
import { FETCH, PRODUCE } from '../protocol/schema/api-keys.ts';
import { PacketNames } from '../request/instants.ts';
import type { SubjectKind } from '../wording/subject-kinds.ts';
import { type AnalysisPass, analysisPass } from './answer.ts';
import type { Pass } from './reading.ts';
import { subjectNames } from './subject-names.ts';

export interface KindsPass extends AnalysisPass, Pick<Pass, 'skips'> {
  /** For each name, the kinds of the subjects that have it, or null if only `describe` can tell. Call this after reading. */
  kinds(record: SummaryRecord): (SubjectKind[] | null)[];
}

/** Whether a name has the form of a node id or a listener. Brokers are also inferred from connections and outages, which only `describe` reads. */
export function mayNameBroker(name: string): boolean {
  return /^\d+$|:\d+$/.test(name);
}

/**
 * Prepares a pass that finds the same topics, groups and clients of these names as `describe`, in less time. It has only the handlers that
 * can name one of them. Of a Produce or Fetch it reads only the topics, and not even those once all names are known to be topics.
 */
export function kindsPass(names: readonly string[]): KindsPass {
  const scope = new Scope(null);
  const { model } = scope;
  const details = new Details(model);

  /** Those of `names` that Produce, Fetch or Metadata have shown to be topics. */
  const topics = new Set<string>();
  function readTopics({ decoded, requestOutline, responseOutline }: ReadExchange): void {
    if (decoded.isOfMetadataLog) return;
    for (const outline of [requestOutline, responseOutline])
      for (const { topic } of outline?.topics ?? []) if (names.includes(topic)) topics.add(topic);
  }
  function noteListedTopics(): void {
    for (const name of names) if (details.topics.allOf(name).length > 0) topics.add(name);
  }

  const handlers: Handler[] = [
    requestDetails(details, new SubjectChoice({}, model), scope),
    errors,
    admin,
    describedConfigs(),
    writtenConfigs(),
    { ...fetches, Produce: readTopics, Fetch: readTopics },
    { Metadata: noteListedTopics },
    commits,
    groupMembers,
    groupDescriptions,
    transactions,
  ];
  const pass = analysisPass(scope, handlers);

  return {
    ...pass,
    skips: (_first, apiKey) => (apiKey === PRODUCE || apiKey === FETCH) && names.every((name) => topics.has(name)),
    kinds(record) {
      pass.observer.finish(record);
      const subjects = [
        ...Array.from(topics, (name) => ({ kind: 'topic' as const, name })),
        ...subjectNames({ scope, details, showSecrets: false, packets: new PacketNames([]), keyFilter: null }),
      ];
      const byName = groupBy(subjects, ({ name }) => name);
      const subscribed = new Set([...model.groups.members()].flatMap((member) => model.groups.participants.of(member)?.topics ?? []));

      return names.map((name) => {
        const kinds = unique(byName.get(name) ?? [], ({ kind }) => kind);
        // From a consumer's fetches, `describe` may infer that a topic id has the name to which it subscribed (offset-names.ts).
        return subscribed.has(name) && !kinds.includes('topic') ? null : kinds;
      });
    },
  };
}
