import test from 'ava';
import type { LinkedFinding } from '../../../src/analysis/findings/link.ts';
import { render } from '../../../src/analysis/findings/render.ts';
import type { Finding } from '../../../src/analysis/findings/rule.ts';
import { brokerStopped } from '../../../src/analysis/rules/brokers/broker-stopped/broker-stopped.ts';
import { producerStopped } from '../../../src/analysis/rules/producers/producer-stopped.ts';
import { recordsRefused } from '../../../src/analysis/rules/producers/records-refused/records-refused.ts';
import { linesInForm } from '../../../src/wording/finding-lines.ts';
import { literal, messageText } from '../../../src/wording/message.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';

const harm = { kind: 'blocked', clients: 1, millis: 9000 } as const;
const usual = { about: {}, count: 1, first: null, last: null, evidence: null, harm, action: 'Start it.' };

function linked(title: string, fields: Partial<Finding> = {}, ...symptoms: LinkedFinding[]): LinkedFinding {
  const cause = { rule: brokerStopped, finding: { ...usual, title: literal(title), course: [], ...fields }, cause: null, symptoms };
  for (const symptom of symptoms) symptom.cause = cause;
  return cause;
}

const linesOf = (root: LinkedFinding) =>
  linesInForm(render(root).lines, 'short').map(({ label, text }) => `${label}: ${messageText(text)}`);

const refusal = (): LinkedFinding => ({
  ...linked('writes failed', {
    about: { errors: [errorCodeOf('NOT_ENOUGH_REPLICAS')] },
    showValuesOf: ['min.insync.replicas'],
    configValues: [literal('min.insync.replicas was 3')],
    action: 'Lower min.insync.replicas.',
  }),
  rule: recordsRefused,
});

test('a cause begins with the config that made its symptom harmful, and advises on it', (t) => {
  t.deepEqual(linesOf(linked('a broker stopped', { seen: [literal('it closed')] }, linked('the ISR shrank', {}, refusal()))), [
    'Config: min.insync.replicas was 3.',
    'Seen: It closed.',
    'Led to: Writes failed.',
    'Led to: The ISR shrank.',
    'Do: Start it.',
    'Do: Lower min.insync.replicas.',
  ]);
});

test('a cause that names that config itself does not repeat it', (t) => {
  const own = { cause: literal('min.insync.replicas is 3'), action: 'Set min.insync.replicas=2.' };
  t.deepEqual(linesOf(linked('the ISR shrank', own, refusal())), [
    'Cause: min.insync.replicas is 3.',
    'Led to: Writes failed.',
    'Do: Set min.insync.replicas=2.',
  ]);
});

test('a cause whose title names that config gets its value', (t) => {
  t.is(linesOf(linked('the ISR fell below min.insync.replicas', {}, refusal()))[0], 'Config: min.insync.replicas was 3.');
});

test('a cause that reports an error leaves out the refusal, but not what followed from it', (t) => {
  const { about } = refusal().finding;
  t.deepEqual(linesOf(linked('a change broke writes', { about }, refusal(), linked('the producer stopped', { about }))), [
    'Led to: The producer stopped.',
    'Do: Start it.',
  ]);
});

test("a symptom's guess explains only its direct cause", (t) => {
  const stuck = linked('it is stuck', { probableCause: literal('a record is bad'), isProbableCauseDeeper: true, action: 'Skip it.' });
  t.deepEqual(linesOf(linked('a broker froze', {}, linked('it rebalanced', {}, stuck))), [
    'Led to: It rebalanced.',
    'Led to: It is stuck.',
    'Do: Start it.',
  ]);
});

test('of five symptoms, the three worst are shown and the others counted', (t) => {
  const symptoms = [1, 2, 3, 4, 5].map((clients) => linked(`${clients} waited`, { harm: { ...harm, clients } }));
  t.deepEqual(linesOf(linked('a broker froze', {}, ...symptoms)).slice(2, 4), [
    'Led to: 3 waited.',
    'Led to: 2 more symptoms (see --full).',
  ]);
});

test('the text of a finding with slots has its title and its details', (t) => {
  const { text } = render(linked('a broker stopped', { probableCause: literal('it crashed'), more: [literal('it led nothing')] }));
  t.is(messageText(text), 'A broker stopped. Probably it crashed. It led nothing.');
});

test('a cause also gives the advice of a symptom that outlasts it', (t) => {
  const stopped = { ...linked('the producer stopped', { action: 'Restart the producer.' }), rule: producerStopped };
  t.deepEqual(linesOf(linked('writes failed', {}, stopped)), [
    'Led to: The producer stopped.',
    'Do: Start it.',
    'Do: Restart the producer.',
  ]);
});
