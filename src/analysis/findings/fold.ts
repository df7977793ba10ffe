import { grouped, indexed, type NonEmpty, sumOf, unique } from '../../base/collections.ts';
import { type Message, message, messageText, plain, type Term, type TypedValue } from '../../contract/message.ts';
import type { Instant } from '../../contract/time.ts';
import { elapsed } from '../../origin/instants.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../../origin/timings.ts';
import { interval } from '../inference/intervals.ts';
import type { Evidence } from './evidence.ts';
import type { Linked } from './link.ts';
import { sentencesOf } from './render.ts';
import type { About, Finding } from './rule.ts';
import * as say from './say.ts';

// For people, equal findings about several brokers or clients are folded into one. Findings are equal if they have the same code, cause
// and errors, and their titles differ only in brokers, clients and quantities. Quantities are never added up: the folded finding has the
// words of its first member, followed by what the others say.

/** Members after the first that are quoted. The others are only named. */
const MAX_QUOTED = 2;
/** The most brokers, and the most clients, that the text names for the members that aren't quoted. */
const MAX_NAMED = 30;

/** The kinds of values that name a broker or a client, with their nouns. */
const partyNouns = new Map<string, string>([
  ['broker', 'broker'],
  ['endpoint', 'server'],
  ['client', 'client'],
  ['host', 'host'],
]);

export interface Fold extends Linked {
  /** The findings that it stands for, in the order of their harm. */
  readonly members: NonEmpty<Linked>;
}

/** Whether a finding stands for several. */
export function isFolded(linked: Linked | Fold): boolean {
  return 'members' in linked && linked.members.length > 1;
}

/** Folds equal findings, and then the symptoms of each fold. `all` is in the order of `link`, and has the cause of each symptom. */
export function fold(all: readonly Linked[]): Fold[] {
  const byCause = indexed(all, ({ cause }) => cause);
  const foldsBelow = (cause: Fold | null): Fold[] => {
    const siblings = (cause?.members ?? [null]).flatMap((member) => byCause.get(member) ?? []).filter((each) => !repeatsCause(each));
    return equalFindings(siblings, cause !== null).flatMap((members) => {
      const folded: Fold = { rule: members[0].rule, finding: withoutSentencesOf(cause, merged(members)), cause, symptoms: [], members };
      const symptoms = foldsBelow(folded);
      folded.symptoms.push(...symptoms.filter((each) => each.cause === folded));
      return [folded, ...symptoms];
    });
  };
  return foldsBelow(null);
}

/** A symptom is printed below its cause, so it needn't repeat what that says. It keeps its first sentence, which names its subject. */
function withoutSentencesOf(cause: Fold | null, symptom: Finding): Finding {
  if (cause === null) return symptom;
  const stated = new Set(sentencesOf(cause).map((words) => messageText(words)));
  return { ...symptom, text: symptom.text.filter((words, index) => index === 0 || !words || !stated.has(messageText(words))) };
}

function repeatsCause({ finding: { stalled = [] }, cause, symptoms }: Linked): boolean {
  if (stalled.length === 0 || symptoms.length > 0) return false;
  const stated = new Set(cause?.finding.stalled?.map(({ likely }) => likely));
  return stalled.every(({ likely }) => stated.has(likely));
}

/** Groups findings and keeps their order. Without a common cause, only findings of the same time can be one incident. */
function equalFindings(siblings: readonly Linked[], hasCause: boolean): NonEmpty<Linked>[] {
  const alike = grouped(siblings, ({ rule, finding }) => [
    rule.code,
    finding.clusterId,
    finding.about.errors?.toSorted(),
    hasCause || !finding.harm,
    shapeOf(finding.title),
  ]);
  const groupOf = new Map<Linked, object>();
  for (const same of alike) {
    let group = { parties: new Set<string>(), end: Number.NEGATIVE_INFINITY };
    for (const linked of same.toSorted((one, other) => periodOf(one)[0] - periodOf(other)[0] || 0)) {
      const [[start, end], parties] = [periodOf(linked), messageText(partiesIn(linked.finding.title))];
      if (!hasCause && start > group.end) group = { parties: new Set(), end };
      // Two findings about one broker or client differ in something else, such as a partition.
      if (group.parties.has(parties)) continue;
      group.parties.add(parties);
      group.end = Math.max(group.end, end);
      groupOf.set(linked, group);
    }
  }
  return [...indexed(siblings, (linked) => groupOf.get(linked) ?? linked).values()];
}

/** Causes that follow each other, such as the stops of a rolling restart, keep their own times and symptoms. They must begin together. */
function periodOf({ finding: { first, last }, symptoms }: Linked) {
  return symptoms.length > 0 ? interval(first, first, 0, EARLY_MILLIS) : interval(first, last, 0, RECOVERY_MILLIS);
}

function isParty(part: Message[number]): part is TypedValue | Term {
  return typeof part !== 'string' && partyNouns.has(part.kind);
}

function partiesIn(words: Message): (TypedValue | Term)[] {
  return words.filter(isParty);
}

/** A key that is the same for sentences that differ only in brokers, clients and quantities, and in the grammar that follows from these. */
function shapeOf(words: Message): string {
  const values = words.filter((part) => typeof part !== 'string' && !isParty(part));
  const frame = words
    .map((part) => (typeof part === 'string' ? part : isParty(part) ? '@' : '$'))
    .join('')
    .replace(/(up to |at least )?\d[\d,.]*( (ms|s|min|h|hours?|days?|bytes|[kKMG]i?B)\b)?|\b(once|twice)\b/g, '#')
    .replace(/@((, | and | on | at )(@|# more))+/g, '@')
    .replace(/# times\b/g, '#')
    .replace(/\bwere\b/g, 'was')
    .replace(/s\b/g, '');
  return `${frame} ${messageText(values)}`;
}

function merged(members: NonEmpty<Linked>): Finding {
  const [leading, ...others] = members;
  if (others.length === 0) return leading.finding;
  const findings = members.map(({ finding }) => finding);
  const { title, evidence } = leading.finding;
  return {
    ...leading.finding,
    title: message`${title}; similar for ${otherParties(title, others)}`,
    text: mergedText(members),
    probableCause: null,
    doubt: null,
    about: mergedAbout(findings),
    count: sumOf(findings, ({ count }) => count),
    first: earliest(findings.map(({ first }) => first)),
    last: findings.map(({ last }) => last).reduce((one, other) => (elapsed(one, other) > 0 ? other : one)),
    proof: findings.every(({ proof }) => proof) ? earliest(findings.map(({ proof = null }) => proof)) : null,
    evidence: evidence && mergedEvidence([evidence, ...others.flatMap(({ finding }) => finding.evidence ?? [])]),
  };
}

function earliest<Time extends Instant>(times: readonly (Time | null)[]): Time | null {
  return times.reduce((one, other) => (one === null || elapsed(one, other) < 0 ? other : one));
}

/** `brokers 1 and 2`: the first name in each of the other titles that `title` lacks. */
function otherParties(title: Message, others: readonly Linked[]): Message {
  const named = new Set(partiesIn(title).map(nameOf));
  const parties = others.flatMap(({ finding }) => {
    const own = partiesIn(finding.title);
    return own.find((party) => !named.has(nameOf(party))) ?? own.slice(0, 1);
  });
  const phrases = Array.from(
    indexed(parties, ({ kind }) => kind),
    ([kind, same]) => {
      const names = same.toSorted((one, other) => nameOf(one).localeCompare(nameOf(other), 'en', { numeric: true }));
      return message`${say.plural(unique(same, nameOf).length, partyNouns.get(kind) ?? kind)} ${say.listed(names.map((name) => [name]))}`;
    },
  );
  return say.joined(', and ', ...phrases);
}

function nameOf(party: TypedValue | Term): string {
  return messageText([party]);
}

/** All that a finding says, except the names of brokers and clients. */
function statementOf(linked: Linked): string {
  return messageText([linked.finding.title, ...sentencesOf(linked)].flat().filter((part) => !isParty(part)));
}

/** `broker 1 (10.0.0.1:9092)`: the brokers and clients of a finding that `first` doesn't name. */
function newParties(first: Linked, member: Linked): Message {
  const partiesOf = (linked: Linked) => partiesIn([linked.finding.title, ...sentencesOf(linked)].flat());
  const named = new Set(partiesOf(first).map(nameOf));
  const [party, ...more] = [...new Map(partiesOf(member).map((each) => [nameOf(each), each]))].flatMap(([name, each]) =>
    named.has(name) ? [] : [each],
  );
  if (party === undefined) return [];
  // The host of an address adds nothing to it.
  const shown = more.filter((each) => !more.some((other) => nameOf(other).startsWith(`${nameOf(each)}:`)));
  const details = shown.length > 0 && message`(${say.listed(shown.map((each) => [each]))})`;
  return say.joined(' ', plain(partyNouns.get(party.kind) ?? party.kind), [party], details);
}

/**
 * The text of the first member. A member that says the same is only named. Of another member the title is enough, unless its text has a
 * new fact, broker or client.
 */
function mergedText([first, ...rest]: NonEmpty<Linked>): Message[] {
  const statement = statementOf(first);
  const same = new Set(rest.filter((member) => statementOf(member) === statement && newParties(first, member).length > 0));
  const others = rest.filter((member) => !same.has(member));
  const text = sentencesOf(first);
  const sameParties = Array.from(same, (member) => newParties(first, member));
  if (same.size > 0) text.push(message`the same applies to ${say.listed(sameParties, MAX_NAMED)}`);
  const factsIn = (sentences: readonly Message[]) => sentences.flatMap((words) => [shapeOf(words), ...partiesIn(words).map(nameOf)]);
  // Counting a single member takes as much room as quoting it.
  const quoted = others.length > MAX_QUOTED + 1 ? MAX_QUOTED : others.length;
  for (const member of others.slice(0, quoted)) {
    const { title, server } = member.finding;
    const stated = new Set(factsIn([...text, title, server ? say.server(server) : []]));
    const own = sentencesOf(member);
    text.push(message`also, ${title}`, ...(factsIn(own).every((fact) => stated.has(fact)) ? [] : own));
  }
  const unquoted = others.slice(quoted).map(({ finding }) => finding);
  if (unquoted.length === 0) return text;
  const { brokers, clients, hosts } = mergedAbout(unquoted);
  const parties = say.joined(
    '; ',
    clients.length > 0 ? say.clients(clients, MAX_NAMED) : hosts.length > 0 && say.hosts(hosts, MAX_NAMED),
    brokers.length > 0 && say.brokers(brokers, MAX_NAMED),
  );
  const more = say.counted(unquoted.length, 'more similar finding');
  return [...text, message`"summary --rows finding" lists ${more}${parties.length > 0 ? message`, about ${parties}` : ''}`];
}

function mergedAbout(findings: readonly Finding[]): Required<About> {
  const all = <Item>(of: (about: About) => readonly Item[] | undefined) => [...new Set(findings.flatMap(({ about }) => of(about) ?? []))];
  return {
    brokers: all(({ brokers }) => brokers),
    servers: all(({ servers }) => servers),
    topics: all(({ topics }) => topics),
    groups: all(({ groups }) => groups),
    clients: all(({ clients }) => clients),
    clientIds: all(({ clientIds }) => clientIds),
    hosts: all(({ hosts }) => hosts),
    resources: all(({ resources }) => resources),
    errors: all(({ errors }) => errors),
    configKeys: all(({ configKeys }) => configKeys),
  };
}

/** The view of the first evidence, with a selection that includes all of them. */
function mergedEvidence(all: NonEmpty<Evidence>): Evidence {
  const common = <Value>(of: (evidence: Evidence) => Value) => (unique(all, of).length === 1 ? of(all[0]) : undefined);
  return {
    ...all[0],
    clients: all.every(({ clients }) => clients?.length) ? all.flatMap(({ clients = [] }) => clients) : [],
    host: common(({ host }) => host),
    server: common(({ server }) => server),
    resource: common(({ resource }) => resource),
    since: earliest(all.map(({ since = null }) => since)),
  };
}
