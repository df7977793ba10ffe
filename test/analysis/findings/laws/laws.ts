// What must hold for the findings of every code. Each law yields a sentence for each violation. The laws about marks don't read a
// finding's course: they learn what a fault did next from the packets that a shorter copy lacks.

import type { FindingRow } from '../../../../src/contract/rows.ts';
import { isTrouble } from '../../../../src/wording/progress.ts';
import { levelOf } from '../../../../src/wording/verdict.ts';
import { type Attempt, type Cut, isSameFault, LEAD_SECONDS, MIN_SPAN_SECONDS, type Subject, secondsOf, spanSeconds } from './subject.ts';

/** A fault has a pace once it has this count. */
const MIN_SIGNS = 5;
/** A sign is on time after this multiple of a pause that the fault has had twice, and at most after a minute. */
const JITTER = 1.25;
const MAX_QUIET_SECONDS = 60;
/** A client has recovered once it has worked for this long, and for two of the fault's longest pauses. */
const RECOVERY_SECONDS = 45;
const SILENCE_SECONDS = 600;
const PROGRESS_CODES = ['consumer-stopped', 'consumer-stuck', 'lag-growing'];

const meanPause = (row: FindingRow) => (row.count > 1 ? spanSeconds(row) / (row.count - 1) : 0);
const longestFirst = (cuts: readonly Cut[]) =>
  cuts.map(({ quietSeconds }) => quietSeconds + LEAD_SECONDS).sort((one, other) => other - one);
const nameOf = ({ code, title }: FindingRow) => `${code} (${title})`;
const shares = <Item>(one: readonly Item[] = [], other: readonly Item[] = []) => one.some((item) => other.includes(item));

function rootOf(row: FindingRow, rows: readonly FindingRow[]): FindingRow {
  const cause = rows.find(({ id }) => id === row.causedBy);
  return cause ? rootOf(cause, rows) : row;
}

/** Each cut of each problem, with the earlier pauses that the shorter cuts reveal. */
async function* cutsIn(subject: Subject) {
  for (const problem of subject.problems) {
    const cuts = await subject.cutsOf(problem);
    for (const [index, cut] of cuts.entries()) yield { ...cut, pauses: longestFirst(cuts.slice(index + 1)) };
  }
}

/** The later requests that are like the failed ones of the problem's clients; none unless each kind succeeded again. */
function retriesOf({ linked: { finding }, row }: Subject['findings'][number], attempts: readonly Attempt[]): Attempt[] {
  const own = attempts.filter(({ clientId, host }) => finding.about.clients?.some((each) => each.id === clientId && each.host === host));
  const last = secondsOf(row.lastTime);
  const isReported = ({ seconds, errors }: Attempt) => seconds <= last && errors.some((name) => row.text.includes(name));

  // The names in a malformed request may be unreadable.
  const kindOf = ({ apiName, target }: Attempt) => (row.code === 'message-malformed' ? apiName : target);

  const kinds = new Set(own.filter(isReported).map(kindOf));
  const retries = own.filter((attempt) => attempt.seconds > last && kinds.has(kindOf(attempt)));
  const isEachRetried = new Set(retries.map(kindOf)).size === kinds.size;
  return isEachRetried ? retries : [];
}

export const laws: Readonly<Record<string, (subject: Subject) => AsyncIterable<string>>> = {
  async *'a fault whose next sign is on time is still going on'(subject) {
    for await (const { row, quietSeconds, pauses } of cutsIn(subject)) {
      // A secret stays exposed, and a defect of the capture is no fault of the cluster. Neither has a mark.
      if (row.isOngoing || ['secrets-readable', 'capture-incomplete'].includes(row.code)) continue;

      const hasPace = row.count >= MIN_SIGNS && spanSeconds(row) >= MIN_SPAN_SECONDS;
      const isOnTime = quietSeconds <= Math.min(JITTER * (pauses[1] ?? 0), MAX_QUIET_SECONDS);
      if (hasPace && isOnTime) yield `${nameOf(row)} is not ongoing ${quietSeconds.toFixed(1)} s after its sign at ${row.lastTime}`;
    }
  },

  async *'a fault has not ended just before its next sign'(subject) {
    for await (const { row, quietSeconds, pauses } of cutsIn(subject)) {
      const isUsualPause = row.count > 1 && quietSeconds <= 1.5 * Math.max(meanPause(row), pauses[0] ?? 0);
      if (row.hasEnded && isUsualPause) yield `${nameOf(row)} has ended ${quietSeconds.toFixed(1)} s after its sign at ${row.lastTime}`;
    }
  },

  async *'silence neither ends a fault nor keeps it going on'(subject) {
    const afterSilence = await subject.findingsUntil(subject.end + SILENCE_SECONDS);
    // A state, such as a request that still waits, lasts through the silence. So its duration or its last time grows.
    const states = afterSilence.filter(
      ({ title, lastTime }) => !subject.findings.some(({ row }) => row.title === title && row.lastTime === lastTime),
    );

    for (const problem of subject.problems) {
      const later = afterSilence.find((each) => isSameFault(each, problem));
      if (later?.hasEnded && !problem.hasEnded) yield `${nameOf(problem)} has ended after a silence`;

      const hasState = states.some((state) => rootOf(state, afterSilence) === later);
      if (later?.isOngoing && !hasState) yield `${nameOf(problem)} is ongoing after a silence`;
    }
  },

  async *'a fault has ended once the requests that failed have succeeded for long'(subject) {
    for (const finding of subject.findings) {
      const { row } = finding;
      const mayEnd = row.severity === 'problem' && row.count > 1 && subject.end - secondsOf(row.lastTime) > RECOVERY_SECONDS;
      // Whether an error about a request's content has ended depends on the content of the later ones.
      if (!mayEnd || row.hasEnded || row.isOngoing || /content may have differed|batches were accepted/.test(row.text)) continue;

      const retries = retriesOf(finding, await subject.attempts());
      if (retries.length < 3 || retries.some(({ errors }) => errors.length > 0)) continue;

      const pause = Math.max(meanPause(row), ...longestFirst(await subject.cutsOf(row)));
      const successes = retries.filter(({ isAnswered }) => isAnswered).map(({ seconds }) => seconds);
      const workedSeconds = (successes.at(-1) ?? 0) - (successes[0] ?? 0);
      if (workedSeconds > Math.max(RECOVERY_SECONDS, 2 * pause)) yield `${nameOf(row)} has not ended after ${workedSeconds} s of successes`;
    }
  },

  async *'a problem does not become a notice by recovering'(subject) {
    for (const notice of subject.lastingNotices) {
      const whileItLasted = await subject.findingsUntil(secondsOf(notice.lastTime) - LEAD_SECONDS);
      const problem = whileItLasted.find((each) => each.severity === 'problem' && isSameFault(each, notice));
      if (problem) yield `${nameOf(notice)} was a problem until ${notice.lastTime}: ${problem.title}`;
    }
  },

  async *'a problem about clients has a packet of one of them'(subject) {
    for (const { row, linked } of subject.findings) {
      const { clients = [] } = linked.finding.about;
      const blamesClients = row.clientId !== undefined || row.resourceTypeName === 'GROUP';
      if (row.severity !== 'problem' || !blamesClients || clients.length === 0) continue;

      const owner = (await subject.attempts()).find(({ packets }) => row.packet !== null && packets.includes(row.packet));
      if (!owner?.clientId || owner.apiName === 'Envelope') continue;

      // A restarted client may have another id, and one behind a proxy another address.
      const isBlamed = clients.some(({ host }) => host === owner.host) || row.client?.includes(owner.host);
      const hasNamesake = (await subject.attempts()).some(({ clientId, host }) => clientId === owner.clientId && host !== owner.host);
      if (isBlamed || (!hasNamesake && clients.some(({ id }) => id === owner.clientId))) continue;
      yield `${nameOf(row)} has packet ${row.packet}, of "${owner.clientId}" on ${owner.host}`;
    }
  },

  async *'an error that another problem of its client counts is no second problem'({ findings }) {
    const problems = findings.filter(({ row }) => row.severity === 'problem');
    for (const { row, linked } of problems.filter((each) => each.row.code === 'request-refused')) {
      const { clients, errors } = linked.finding.about;
      const cause = problems.find(({ row: other, linked: { finding } }) => {
        const overlaps = secondsOf(other.firstTime) <= secondsOf(row.lastTime) && secondsOf(row.firstTime) <= secondsOf(other.lastTime);
        return other.code !== row.code && overlaps && shares(clients, finding.about.clients) && shares(errors, finding.about.errors);
      });
      if (cause) yield `${nameOf(row)} is a problem beside ${nameOf(cause.row)}`;
    }
  },

  async *'a generic error or a stall is not over before its cause begins'({ findings }) {
    for (const { row } of findings.filter((each) => ['request-refused', 'consumer-stopped'].includes(each.row.code))) {
      const cause = findings.find((each) => each.row.id === row.causedBy)?.row;
      if (cause && secondsOf(cause.firstTime) - secondsOf(row.lastTime) > RECOVERY_SECONDS)
        yield `${nameOf(row)} precedes ${nameOf(cause)}`;
    }
  },

  async *'a stall or a growing lag that is still going on fails --fail-on lag'(subject) {
    for (const { row, linked } of subject.findings) {
      if (!row.isOngoing || !PROGRESS_CODES.includes(row.code)) continue;

      const ids = linked.finding.about.groups?.map(({ id }) => id) ?? [];
      const states = (await subject.groups()).filter(({ group }) => ids.includes(group)).map(({ progress }) => progress);
      if (states.length > 0 && !states.some(isTrouble)) yield `${nameOf(row)} is ongoing, but the progress is ${states}`;
    }
  },

  async *'a group in a bad state has a problem or a possible one'(subject) {
    const rows = subject.findings.map(({ row }) => row);
    const alarms = subject.findings.filter(({ row }) => levelOf(rootOf(row, rows)) !== 'notice');
    const reported = new Set(alarms.flatMap(({ linked }) => linked.finding.about.groups ?? []).map(({ id }) => id));

    for (const { group, progress } of await subject.groups()) {
      if (isTrouble(progress) && !reported.has(group)) yield `group ${group} has the state ${progress}, but no finding`;
    }
  },
};
