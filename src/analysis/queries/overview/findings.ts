import { hostOf } from '../../../contract/address.ts';
import type { OverviewFinding, SubjectKey } from '../../../contract/overview.ts';
import { isoTime } from '../../../contract/time.ts';
import { MAX_PAGE_ROWS } from '../../../limits.ts';
import type { Linked } from '../../findings/link.ts';
import type { About } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import type { Found } from '../findings.ts';
import { millisOf } from './axis.ts';
import type { Canvas } from './canvas.ts';

/** The findings of `summary`, in the same order. If there are too many, symptoms are dropped before causes. */
export function findingsOf(canvas: Canvas, all: readonly Found[]): OverviewFinding[] {
  const rank = ({ rule, cause }: Linked) => (rule.code === 'capture-incomplete' ? 0 : cause ? 2 : 1);
  const ranked = all.toSorted((one, other) => rank(one.linked) - rank(other.linked));
  const kept = new Set(canvas.take(ranked, MAX_PAGE_ROWS, 'finding'));
  return all.filter((each) => kept.has(each)).map((each) => findingOf(canvas, each));
}

function findingOf(canvas: Canvas, { linked: { rule, finding }, wording, row }: Found): OverviewFinding {
  const { id = '', causedBy = null, code, severity, see } = row;
  const { first, last, proof } = finding;
  const [start = null, end] = [first, last].map((time) => (time === null || isoTime(time) === null ? null : millisOf(time)));
  const at = proof ?? (first !== null && 'number' in first ? first : null);
  return {
    id,
    causedBy,
    code,
    severity,
    see,
    title: canvas.text(wording.title),
    text: canvas.text(wording.text),
    at: at && { capture: at.capture, number: at.number },
    span: start === null ? null : { start, end: Math.max(start, end ?? start) },
    subjects: [...new Set(subjectsOf(canvas, finding.about))],
    action: rule.docs.action,
  };
}

function subjectsOf(canvas: Canvas, about: About): SubjectKey[] {
  const { brokers = [], servers = [], topics = [], groups = [], clients = [], hosts = [], errors = [], configKeys = [] } = about;
  const labels = [
    ...brokers.map((broker) => canvas.brokerLabel(broker)),
    ...servers.map((server) => canvas.broker(server)),
    ...topics.map(({ name }) => canvas.label('topic', name)),
    ...groups.map(({ id }) => canvas.label('group', id)),
    ...clients.map(({ id }) => canvas.label('client', id)),
    ...hosts.map((host) => canvas.label('host', hostOf(host))),
  ];
  return [
    ...labels.map(({ subject }) => subject),
    ...errors.map((code): SubjectKey => `error ${canvas.text(say.error(code))}`),
    ...configKeys.map((key): SubjectKey => `config ${canvas.text(say.configKey(key))}`),
  ];
}
