import { Details } from '../analysis/model/details/details.ts';
import { NO_STYLE, ScopeFacts } from '../analysis/queries/shared/scope-facts.ts';
import { chosenSubjects } from '../analysis/queries/shared/subjects.ts';
import { nodeDetails } from '../analysis/read/details/nodes.ts';
import { requestDetails } from '../analysis/read/details/requests.ts';
import { allHandlers } from '../analysis/read/index.ts';
import { Scope } from '../analysis/scope/scope.ts';
import { SubjectChoice } from '../analysis/scope/subject-choice.ts';
import { PacketNames } from '../request/instants.ts';
import type { SubjectKind } from '../wording/subject-kinds.ts';
import { type Answer, analysisPass } from './answer.ts';

export interface SubjectName {
  readonly kind: SubjectKind;
  readonly name: string;
}

/** Prepares one pass that lists every name by which `describe` finds a subject. A name may occur several times. */
export function subjectNamesAnswer(): Answer<SubjectName> {
  const scope = new Scope(null);
  const choice = new SubjectChoice({}, scope.model);
  const details = new Details(scope.model);
  const pass = analysisPass(scope, [...allHandlers, requestDetails(details, choice, scope), nodeDetails(details, choice, scope)]);
  const named = (kind: SubjectKind, names: readonly (string | null)[]) => names.flatMap((name) => (name ? { kind, name } : []));
  return {
    ...pass,
    rows(record) {
      pass.observer.finish(record);
      const options = { scope, details, showSecrets: false, packets: new PacketNames([]), hasKey: null };
      const { topics, groups, clients, brokers } = chosenSubjects(new ScopeFacts(options, NO_STYLE), choice);
      return [
        ...named(
          'topic',
          topics.flatMap(({ name, id }) => [name, id]),
        ),
        ...named(
          'group',
          groups.map(({ id }) => id),
        ),
        ...named(
          'client',
          clients.flatMap(({ id, host }) => [id, host]),
        ),
        ...named(
          'broker',
          brokers.flatMap(({ nodeId, servers }) => [nodeId?.toString() ?? null, ...servers.map(({ address }) => address)]),
        ),
      ];
    },
  };
}
