import { groupBy, maxOf } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Group } from '../../entities/groups.ts';
import { offsetsByGroup } from '../../entities/offsets.ts';
import { flowsByClient, type Topic } from '../../entities/topics.ts';
import type { Linked } from '../../findings/link.ts';
import { flowsAbout } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';

/** A finding about more subjects of one kind than this, such as a broker's outage, singles out none of them. */
const MAX_SUBJECTS = 10;

/** How closely the findings concern a subject, from 0 for not at all. `nearProblem` is a topic of a problem's groups or clients. */
const Level = { ofProblem: 3, nearProblem: 2, ofNotice: 1 } as const;

/** A client or a group uses a topic. */
interface Use {
  readonly topic: Topic;
  readonly group: Group | null;
}

/** What the filter selects for the body of `summary`, and which topics, groups and clients come first because findings are about them. */
export class Relevance {
  readonly #groupsByTopic: ReadonlyMap<Topic, ReadonlySet<Group | null>>;
  readonly #isFiltered: boolean;
  readonly #levels = new Map<Topic | Group | string, number>();

  /** `uses` are the flows and offsets that match the filter, those of the largest topic first. */
  constructor(facts: ScopeFacts, findings: readonly Linked[], uses: readonly Use[]) {
    const { model, scope } = facts;
    const byTopic = groupBy(uses, ({ topic }) => topic);
    this.#groupsByTopic = new Map(Array.from(byTopic, ([topic, own]) => [topic, new Set(own.map(({ group }) => group))]));
    this.#isFiltered = scope.filter !== null;
    const clientsByName = new Map(Array.from(flowsByClient(model).keys(), (client) => [keyOf(client), client]));
    for (const linked of findings) {
      if (linked.finding.routine) continue;
      const { topics = [], groups = [], clients = [] } = linked.finding.about;
      const isProblem = Boolean(rootOf(linked).finding.harm);
      const level = isProblem ? Level.ofProblem : Level.ofNotice;
      for (const subjects of [topics, groups, clients.map(keyOf)]) this.#raise(subjects, level);
      if (topics.length > 0 || groups.length > MAX_SUBJECTS || clients.length > MAX_SUBJECTS) continue;
      // A finding without a topic concerns the topics of its groups, or else those of its clients.
      const users = groups.length > 0 ? groups : clients.flatMap((client) => clientsByName.get(keyOf(client)) ?? []);
      const theirs = [...flowsAbout(facts, users), ...groups.flatMap((group) => offsetsByGroup(model).get(group) ?? [])];
      this.#raise(
        theirs.map(({ topic }) => topic),
        Math.min(level, Level.nearProblem),
      );
    }
  }

  get topics(): Iterable<Topic> {
    return this.#groupsByTopic.keys();
  }

  /** Whether the filter selects a group's use of a topic. Null stands for the clients without a known group. */
  isChosen(topic: Topic, group: Group | null): boolean {
    return !this.#isFiltered || (this.#groupsByTopic.get(topic)?.has(group) ?? false);
  }

  ofTopic(topic: Topic): number {
    return this.#levels.get(topic) ?? 0;
  }

  ofGroup(group: Group): number {
    return this.#levels.get(group) ?? 0;
  }

  ofClients(clients: readonly Client[]): number {
    return maxOf(clients, (client) => this.#levels.get(keyOf(client)) ?? 0);
  }

  #raise(subjects: readonly (Topic | Group | string)[], level: number): void {
    const all = new Set(subjects);
    if (all.size > MAX_SUBJECTS) return;
    for (const subject of all) this.#levels.set(subject, Math.max(level, this.#levels.get(subject) ?? 0));
  }
}

function rootOf(linked: Linked): Linked {
  return linked.cause === null ? linked : rootOf(linked.cause);
}

/** Clients are compared by value, since a finding may have only their id and host. */
function keyOf({ id, host }: Pick<Client, 'id' | 'host'>): string {
  return `${host} ${id}`;
}
