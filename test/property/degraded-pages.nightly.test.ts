import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import test from 'ava';
import { withInferredNodeIds } from '../../src/analysis/inference/brokers/node-ids.ts';
import { waits, waitsByFault } from '../../src/analysis/inference/brokers/waits.ts';
import { Details } from '../../src/analysis/model/details/details.ts';
import { pageOf } from '../../src/analysis/queries/describe/pages.ts';
import { ScopeFacts } from '../../src/analysis/queries/shared/scope-facts.ts';
import { chosenSubjects, NO_SUBJECTS, type Subjects } from '../../src/analysis/queries/shared/subjects.ts';
import { NO_STYLE } from '../../src/analysis/queries/shared/tables/section-style.ts';
import { everySubjectHandlers } from '../../src/analysis/read/details/every-subject.ts';
import { allHandlers } from '../../src/analysis/read/index.ts';
import { rules } from '../../src/analysis/rules/index.ts';
import { Scope } from '../../src/analysis/scope/scope.ts';
import { EverySubject } from '../../src/analysis/scope/subject-choice.ts';
import { maxOf, sumOf } from '../../src/base/collections.ts';
import { captureInputs } from '../../src/base/platform/given-capture.ts';
import { analysisPass } from '../../src/library/answer.ts';
import { observe } from '../../src/library/reading.ts';
import type { Segment } from '../../src/pipeline/net/segment.ts';
import { PacketNames } from '../../src/request/instants.ts';
import type { DescribePage, Section } from '../../src/wording/description.ts';
import { type Message, messageText } from '../../src/wording/message.ts';
import { sweep } from '../helpers/sweep.ts';
import { captureFrom, endpointsOf, segmentsIn, timeOf } from './rewritten.ts';

// A fault of the capture is no fault of the cluster. Each recording loses one direction or a third of its packets, and each page of what
// is left is compared with the same page of the whole recording.

/** Columns that count requests or records which are overdue at the end. */
const WAIT_COLUMNS = ['no response', 'timed out or unanswered'];
/** Columns whose sum can only shrink when packets are removed. */
const COUNT_COLUMNS = [
  ...WAIT_COLUMNS,
  ...['refused', 'refused, then retried', 'aborted', 'lost', 'released', 'rejected', 'did not rejoin'],
  ...['no answer', 'closed by server', 'reset in transit'],
  ...['count', 'requests', 'acknowledged', 'appended', 'accepted'],
];
/** What the whole recording may have counted in another column: a retry may be cut away, and a reply may be of another protocol. */
const ALSO_COUNTED_AS: Readonly<Record<string, string>> = { refused: 'refused, then retried', 'no response': 'response not found' };
const ERRORS = 'Errors and closed connections';

/** The claims that are right as far as the remaining packets show, by recording. */
const UNAVOIDABLE: Readonly<Record<string, RegExp>> = {
  // The client closes its connection without waiting for a response. That the broker still sends one was cut away.
  'client-without-sasl': /^without the middle.*no response/,
  'only-broker-frozen': /^without the middle.*(no response|unanswered): 5 instead of at most 4$/,
  // A connection's last responses and its close were cut away, so its requests look like those that a broker never answers.
  'acl-for-configs': /^without the middle.*no response/,
  'retention-cut-behind-a-host-name': /^without the (middle|end).*no response/,
  // The same, or the response that announced the throttling was cut away.
  'quota-of-a-user': /^without the (start: answers-slow|middle.*(no response|unanswered))/,
  // A write times out during the stop. The later success that makes the stop a notice was cut away.
  'frozen-after-a-restart': /^without the end: broker-stopped/,
  // The event is real, and what explained or undid it was cut away.
  'alterconfigs-with-nothing': /^without the middle: (retention-cut|safety-lowered)/,
  'operator-restores-its-value': /^without the start: retention-cut/,
  'refused-during-a-restart': /^without the end: connection-refused/,
  'sasl-session-expires': /^without the (start|middle): closed-unanswered/,
  'topic-deleted-and-created': /^(without the end: records-deleted|only the responses: retention-cut)/,
};

interface Analysed {
  readonly facts: ScopeFacts;
  /** `names` are those by which another capture may know the subject: a topic's name or id, and a broker's addresses. */
  readonly pages: readonly { readonly names: readonly string[]; readonly page: DescribePage }[];
}

/** Builds the model once, and from it the page of every subject, as the report does. */
async function analysed(segments: readonly Segment[]): Promise<Analysed> {
  const scope = new Scope(null);
  const details = new Details(scope.model);
  const pass = analysisPass(scope, [...allHandlers, ...everySubjectHandlers(details, scope)]);
  const record = await observe(captureInputs(captureFrom(segments)), {}, pass);
  const model = withInferredNodeIds(pass.observer.finish(record));
  const options = { scope, details, showSecrets: false, packets: new PacketNames(['']), keyFilter: null };
  const facts = new ScopeFacts(options, { ...NO_STYLE, maxRows: Number.POSITIVE_INFINITY, listsAllFindings: true });
  const { topics, groups, clients, brokers } = chosenSubjects(facts, new EverySubject(model));
  const named = (kind: string, names: readonly (string | null)[], subjects: Partial<Subjects>) => ({
    names: names.flatMap((name) => (name === null ? [] : `${kind} ${name}`)),
    page: pageOf(facts, { ...NO_SUBJECTS, ...subjects }),
  });
  const pages = [
    ...topics.map((topic) => named('topic', [topic.name, topic.id], { topics: [topic] })),
    ...groups.map((group) => named('group', [group.id], { groups: [group] })),
    ...clients.map((client) => named('client', [`${client.id} ${client.host}`], { clients: [client], hosts: [client.host] })),
    ...brokers.map((broker) => named('broker', [...broker.servers.map(String), `${broker.nodeId ?? ''}` || null], { brokers: [broker] })),
  ];
  return { facts, pages };
}

function numberIn(cell: Message | undefined): number {
  return Number(/^(?:≥ )?([\d,]+)/.exec(messageText(cell ?? []))?.[1]?.replaceAll(',', '') ?? 0);
}

/** The sum of a column of a section, over pages. */
function totalOf(pages: readonly DescribePage[], title: string, heading: string): number {
  return sumOf(sectionsOf(pages, title), ({ columns = [], rows = [] }) => {
    const at = columns.findIndex((column) => column.heading === heading);
    return sumOf(rows, ({ cells }) => numberIn(cells[at]));
  });
}

function sectionsOf(pages: readonly DescribePage[], title: string): Section[] {
  return pages.flatMap(({ sections }) => sections.filter((section) => section.title === title));
}

/** The error codes that are listed, or left out as routine. */
function errorsOf(pages: readonly DescribePage[]): string[] {
  const texts = sectionsOf(pages, ERRORS).flatMap(({ note = [], rows = [] }) => [note, ...rows.flatMap(({ cells }) => cells)]);
  return texts.flat().flatMap((part) => (typeof part !== 'string' && part.kind === 'error' ? part.name : []));
}

interface Degradation {
  readonly segments: readonly Segment[];
  /** One direction is missing, as opposed to a part of the time. */
  readonly isOneWay?: true;
  /** A response that came late in the whole recording may rightly be overdue at the new end. */
  readonly endsEarly?: true;
}

function hasLongWaits({ facts: { model } }: Analysed): boolean {
  return waits(model).length + waitsByFault(model).length > 0;
}

/** The problems that the whole recording doesn't have. If the cause was cut away, one of its symptoms may take its place. */
function* newProblems(part: Analysed, whole: Analysed, { endsEarly }: Degradation): Generator<string> {
  const problemsOf = ({ facts }: Analysed) => facts.findings.filter(({ row }) => row.severity === 'problem' || row.causedBy);
  const known = new Set([...problemsOf(whole).map(({ row }) => row.code), 'capture-incomplete']);
  if (endsEarly && hasLongWaits(whole)) known.add('answer-overdue');
  for (const { row } of problemsOf(part)) {
    const causes = rules.find(({ code }) => code === row.code)?.causedBy ?? [];
    if (row.severity === 'problem' && ![row.code, ...causes].some((code) => known.has(code))) yield `${row.code}: ${row.text}`;
  }
}

function* excessClaims(page: DescribePage, originals: readonly DescribePage[], skipped: readonly string[], { isOneWay }: Degradation) {
  for (const { title, columns = [] } of page.sections)
    for (const { heading } of columns.filter((each) => COUNT_COLUMNS.includes(each.heading) && !skipped.includes(each.heading))) {
      const count = totalOf([page], title, heading);
      const most = sumOf([heading, ...(ALSO_COUNTED_AS[heading] ? [ALSO_COUNTED_AS[heading]] : [])], (each) =>
        totalOf(originals, title, each),
      );
      if (count > most) yield `${title}, ${heading}: ${count} instead of at most ${most}`;
    }
  const known = errorsOf(originals);
  yield* errorsOf([page]).filter((name) => !known.includes(name));
  const eventsOf = (pages: readonly DescribePage[]) => sectionsOf(pages, ERRORS).flatMap(({ rows = [] }) => rows);
  if (isOneWay && eventsOf([page]).length > eventsOf(originals).length)
    yield* eventsOf([page]).map(({ cells }) => messageText(cells.flat()));
}

/** The index of the packet after the longest pause near a share of the recording. A cut there doesn't divide a handshake or a close. */
function pauseNear(segments: readonly Segment[], share: number): number {
  const pauses = segments.map((segment, index) =>
    Math.abs(index / segments.length - share) < 0.05 ? timeOf(segment) - timeOf(segments[index - 1] ?? segment) : 0,
  );
  return pauses.indexOf(maxOf(pauses, (seconds) => seconds));
}

function degradationsOf(segments: readonly Segment[], servers: ReadonlySet<string>): Record<string, Degradation> {
  const isFromServer = (segment: Segment) => servers.has(endpointsOf(segment)[0] ?? '');
  const [oneThird, twoThirds] = [pauseNear(segments, 1 / 3), pauseNear(segments, 2 / 3)];
  return {
    'only the requests': { segments: segments.filter((segment) => !isFromServer(segment)), isOneWay: true },
    'only the responses': { segments: segments.filter(isFromServer), isOneWay: true },
    'without the start': { segments: segments.slice(oneThird) },
    'without the middle': { segments: [...segments.slice(0, oneThird), ...segments.slice(twoThirds)] },
    'without the end': { segments: segments.slice(0, twoThirds), endsEarly: true },
  };
}

const recordings = ['test/data/cluster', 'test/data/findings'].flatMap((folder) =>
  readdirSync(folder).flatMap((name) => (name.endsWith('.pcap.gz') ? `${folder}/${name}` : [])),
);

for (const file of sweep(recordings)) {
  test.serial(`no page of a degraded capture claims more than that of the whole one: ${file}`, async (t) => {
    const segments = (await segmentsIn(file)).filter(({ ipVersion }) => ipVersion === 4);
    const whole = await analysed(segments);
    const servers = new Set(whole.facts.connections.map(({ server }) => server.address));
    const claims: string[] = [];
    for (const [way, degradation] of Object.entries(degradationsOf(segments, servers))) {
      const part = await analysed(degradation.segments);
      for (const problem of newProblems(part, whole, degradation)) claims.push(`${way}: ${problem}`);
      const skipped = degradation.endsEarly && hasLongWaits(whole) ? WAIT_COLUMNS : [];
      for (const { names, page } of part.pages) {
        const originals = whole.pages.flatMap((each) => (each.names.some((name) => names.includes(name)) ? each.page : []));
        for (const claim of excessClaims(page, originals, skipped, degradation)) claims.push(`${way}, ${names[0]}: ${claim}`);
      }
    }
    const unavoidable = UNAVOIDABLE[basename(file, '.pcap.gz')];
    t.deepEqual(
      claims.filter((claim) => !unavoidable?.test(claim)),
      [],
    );
  });
}
