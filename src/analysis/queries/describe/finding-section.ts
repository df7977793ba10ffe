import { isCaveat, isSecurityRisk } from '../../../contract/findings.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { routineLine } from '../../../wording/routine.ts';
import type { LinkedFinding } from '../../findings/link.ts';
import * as say from '../../names/say.ts';
import type { RenderedFinding } from '../shared/findings/finding-rows.ts';
import { foldedFindings } from '../shared/findings/findings.ts';
import { ANY_SUBJECT, indexedLookup } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { lookupKeysOf, type Mentioned, NO_SUBJECTS, type Subjects } from '../shared/subjects.ts';
import { table } from '../shared/tables/table.ts';

/** ✖ is a problem, ! a security risk, and • a notice. └ is a symptom: a finding that was caused by one above it. */
type Mark = '✖' | '!' | '•' | '└';

/** A list that is too long loses its symptoms first. */
const FINDING_WEIGHTS: Readonly<Record<Mark, number>> = { '✖': 2, '!': 2, '•': 1, '└': 0 };

interface FindingLine {
  readonly mark: Mark;
  readonly words: Message;
}

/**
 * The titles of the findings about `subjects`, which are the topics, groups, clients or brokers of a page. The overview has no subjects: it
 * passes null, and gets all findings. `dependencies` are what the subjects use, such as a group's topics and coordinator.
 */
export function findingSection(facts: ScopeFacts, subjects: Subjects | null, dependencies?: Subjects): Section {
  const findings = listedFindings(facts, subjects, dependencies);
  if (findings.length === 0)
    return { title: 'Findings', note: literal('none, which does not rule out a problem: only known faults are checked') };

  return table(
    facts,
    'Findings',
    linesOf(facts, findings),
    [
      { heading: '', of: ({ mark }) => literal(mark) },
      { heading: '', of: ({ words }) => words },
    ],
    {
      note: facts.scope.filter ? literal('each is judged on the whole capture') : literal('with the times at which the capture shows them'),
      prose: true,
      weightOf: ({ mark }) => FINDING_WEIGHTS[mark],
      toneOf: ({ mark }) => (mark === '✖' ? 'bad' : undefined),
    },
  );
}

function listedFindings(facts: ScopeFacts, subjects: Subjects | null, dependencies?: Subjects): readonly RenderedFinding[] {
  const relevantFindings = subjects === null ? facts.findings : findingsAbout(facts, subjects, dependencies);
  // Folding merges the findings of one kind into a single finding.
  const findings = facts.style.listsAllFindings ? relevantFindings : foldedFindings(relevantFindings, facts.scope, facts.options.packets);
  if (subjects === null) return findings;

  // A subject's page has a section on changes, which says more than the notice of a change does.
  const isChangeNotice = ({ row }: RenderedFinding) => row.code === 'config-changed' && row.severity !== 'problem';
  return findings.filter((finding) => !isChangeNotice(finding));
}

/** A line for each finding. Routine events share the last line, unless all findings are to be listed. */
function linesOf(facts: ScopeFacts, findings: readonly RenderedFinding[]): FindingLine[] {
  if (facts.style.listsAllFindings) return findings.map((each) => findingLine(facts, each));

  const lines = findings.filter(({ wording }) => wording.routine === null).map((each) => findingLine(facts, each));
  const routineText = routineLine(findings.map(({ wording }) => wording.routine).filter((event) => event !== null));
  if (routineText !== null) lines.push({ mark: '•', words: routineText });
  return lines;
}

function findingLine(facts: ScopeFacts, { row, wording, linked: { finding } }: RenderedFinding): FindingLine {
  const time = finding.first && message`(${facts.timeText(finding.first, finding.last ?? finding.first)})`;
  return { mark: markOf(row), words: say.joined(' ', wording.title, time) };
}

function markOf(row: RenderedFinding['row']): Mark {
  if (row.causedBy) return '└';
  if (isSecurityRisk(row)) return '!';
  return row.severity === 'problem' ? '✖' : '•';
}

const allFindings = ({ findings }: ScopeFacts) => findings;

// Each of these lookups takes a list of keys, and returns the findings that have any of the keys, in the order of `facts.findings`.
const findingsNaming = indexedLookup(allFindings, ({ linked }) => keysNamedBy(linked));
const findingsAffecting = indexedLookup(allFindings, ({ linked }) => lookupKeysOf(affectedIn(linked)));
const renderedFindingsOf = indexedLookup(allFindings, ({ linked }) => [linked]);

/** The findings that name some subjects or affect what they depend on, and the causes of those findings. */
export function findingsAbout(facts: ScopeFacts, subjects: Subjects, dependencies = NO_SUBJECTS): readonly RenderedFinding[] {
  const servers = subjects.brokers.flatMap((broker) => broker.servers);
  const clientIds = subjects.clients.map(({ id }) => id);
  const keys = [...lookupKeysOf(subjects), ...servers, ...clientIds.map(idKey)];
  const directFindings = [...findingsNaming(facts, keys), ...findingsAffecting(facts, lookupKeysOf(dependencies))];

  const withCauses = new Set<LinkedFinding>();
  for (const { linked } of directFindings) {
    for (let link: LinkedFinding | null = linked; link !== null; link = link.cause) withCauses.add(link);
  }
  return renderedFindingsOf(facts, [...withCauses]);
}

/** The lookup key for a client id on any host. Some findings have only the id, because a quota names no host. */
const idKey = (id: string | null) => `id ${JSON.stringify(id)}`;

function keysNamedBy({ rule, finding: { about } }: LinkedFinding): unknown[] {
  // A caveat says that other findings may be missing, so it belongs on every page.
  if (isCaveat(rule)) return [ANY_SUBJECT];

  const { servers = [], clientIds = [], clients = [] } = about;
  // A host may run many unrelated clients, so a finding is indexed by its hosts only if it names no client.
  const subjects = clients.length > 0 ? { ...about, hosts: [] } : about;
  return [...lookupKeysOf(subjects), ...servers, ...clientIds.map(idKey)];
}

/** The topics or brokers whose fault affects everyone who uses them, including clients and groups that the finding doesn't name. */
function affectedIn({ rule: { code }, finding: { about } }: LinkedFinding): Mentioned {
  if (code === 'records-lost' || code === 'topic-replaced') return { topics: about.topics };
  return code === 'broker-stopped' || code === 'broker-unresponsive' ? { brokers: about.brokers } : {};
}
