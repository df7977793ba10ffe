import test from 'ava';
import type { Topic } from '../../../src/analysis/entities/topics/topics.ts';
import { link } from '../../../src/analysis/findings/link.ts';
import type { About, Finding, Rule } from '../../../src/analysis/findings/rule.ts';
import { instantAt } from '../../../src/analysis/model/statistics/series.ts';
import { answersSlow } from '../../../src/analysis/rules/brokers/answers-slow/answers-slow.ts';
import { brokerStopped } from '../../../src/analysis/rules/brokers/broker-stopped/broker-stopped.ts';
import { consumerStopped } from '../../../src/analysis/rules/consumers/consumer-stopped/consumer-stopped.ts';
import { consumerStuck } from '../../../src/analysis/rules/consumers/consumer-stuck/consumer-stuck.ts';
import { lagGrowing } from '../../../src/analysis/rules/consumers/lag-growing/lag-growing.ts';
import { requestRefused } from '../../../src/analysis/rules/requests/request-refused.ts';
import { range } from '../../helpers/group-lab.ts';

/** Links the findings of many stalled groups, one lagging group and one stuck consumer, and counts how often a rule or a finding is read. */
function linkedOnOneTopic(stalledGroups: number) {
  let reads = 0;
  const counted = <Value extends object>(value: Value) =>
    new Proxy(value, {
      get(target, key) {
        reads++;
        return Reflect.get(target, key);
      },
    });
  const topic = {};
  const found = (rule: Rule, from: number, to: number) => {
    const [first, last] = [instantAt(from), instantAt(to)];
    const finding: Finding = { title: [], text: [], about: {}, count: 1, first, last, evidence: null, subjects: [{}, topic] };
    return { rule: counted(rule), finding: counted(finding) };
  };
  const stalled = range(stalledGroups).map(() => found(consumerStopped, 100, 200));
  const all = link([...stalled, found(lagGrowing, 150, 200), found(consumerStuck, 0, 10)]);
  return { reads, causes: all.flatMap(({ rule, cause }) => (cause === null ? [] : `${rule.code} < ${cause.rule.code}`)) };
}

test('the work of linking findings grows in proportion to their number', (t) => {
  const [few, many] = [linkedOnOneTopic(200), linkedOnOneTopic(2000)];
  t.deepEqual(many.causes, ['lag-growing < consumer-stopped']);
  t.true(many.reads < 11 * few.reads, `${few.reads} and ${many.reads} reads`);
});

for (const [when, stoppedAt, codes] of [
  ['during', 150, ['broker-stopped', 'answers-slow', 'lag-growing']],
  ['after', 300, ['answers-slow', 'lag-growing', 'broker-stopped']],
] as const) {
  test(`with a broker that stopped ${when} late responses, the order is ${codes.join(', ')}`, (t) => {
    const problem = (rule: Rule, from: number, to: number, clients: number) => {
      const [first, last, harm] = [instantAt(from), instantAt(to), { kind: 'blocked', clients, millis: 5000 } as const];
      return { rule, finding: { title: [], text: [], about: {}, count: 1, first, last, evidence: null, harm, course: [] } };
    };
    const all = link([
      problem(answersSlow, 100, 200, 50),
      problem(lagGrowing, 100, 200, 9),
      problem(brokerStopped, stoppedAt, stoppedAt + 9, 3),
    ]);
    t.deepEqual(
      all.map(({ rule }) => rule.code),
      [...codes],
    );
  });
}

const consumer = { id: 'app', host: '10.0.0.1' };
const namesake = { id: 'app', host: '10.0.0.2' };
const orders = {} as Topic;
const payments = {} as Topic;

function stallOrErrors(rule: Rule, [from, to]: readonly [number, number], fields: Partial<Finding>) {
  const harm = { kind: 'blocked', clients: 1, millis: 1000 * (to - from) } as const;
  const finding: Finding = {
    title: [],
    about: {},
    count: 1,
    first: instantAt(from),
    last: instantAt(to),
    evidence: null,
    harm,
    course: [],
    ...fields,
  };
  return { rule, finding };
}

const refused: About = { clients: [consumer], topics: [orders], errors: [12] };

for (const [about, times, fields, isCause] of [
  ['blocked it on its topic', [99, 200], {}, true],
  ['stopped without a success', [99, 99], {}, true],
  ['had ended long before the stall did', [99, 105], { course: [{ confirmedAt: null, isOver: true }] }, false],
  ['began during the stall', [150, 200], {}, false],
  ['were for another topic', [99, 200], { about: { ...refused, topics: [payments] } }, false],
  ['went to its namesake', [99, 200], { about: { ...refused, clients: [namesake] } }, false],
  ['blocked nobody', [99, 200], { harm: { kind: 'failed', count: 1 } }, false],
] as const) {
  test(`errors that ${about} are ${isCause ? 'the' : 'not the'} cause of a consumer's stall`, (t) => {
    const stall = stallOrErrors(consumerStopped, [100, 200], { about: { ...refused, errors: [] } });
    const all = link([stall, stallOrErrors(requestRefused, times, { about: refused, ...fields })]);
    t.deepEqual(
      all.flatMap(({ rule, cause }) => (cause ? `${rule.code} < ${cause.rule.code}` : [])),
      isCause ? ['consumer-stopped < request-refused'] : [],
    );
  });
}
