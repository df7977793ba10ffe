// What must hold for every history of `histories.ts`, in the exchanges, `timeline` and `summary`.

import { sumOf } from '../../../src/base/collections.ts';
import { hostOf } from '../../../src/base/text/endpoint.ts';
import { dissect, type ExchangeRecord, summary, timeline } from '../../../src/index.ts';
import { captureWithout, type Leg, type Packet, type Recording, type Step } from './histories.ts';

/** One exchange of a real client, and what the capture allows to know about it. */
interface Truth {
  readonly step: Step;
  /** The client addresses of the legs that carry it. The first is the real client. */
  readonly clients: readonly string[];
  /** Some leg has it whole. */
  readonly isCaptured: boolean;
  /** It must not be shown twice. For a proxy, both legs must have had an exchange whole by then. */
  readonly isSingle: boolean;
  /** It must count for the real client. */
  readonly isAttributable: boolean;
  /** Of two clients: whether the capture has this one's response. */
  readonly mayHaveResponse: boolean;
  readonly isRefusedWrite: boolean;
}

const EXPECTED_PROBLEMS = ['capture-incomplete', 'right-missing', 'secrets-readable'];

function truthsOf({ place, steps }: Recording, lost: readonly Packet[]): Truth[] {
  const has = (leg: Leg, step: number, side?: Packet['side']) =>
    !lost.some((packet) => packet.leg === leg && packet.step === step && (side === undefined || packet.side === side));

  return steps.flatMap((step, index): Truth[] => {
    if (place.kind === 'clients') {
      return ([0, 1] as const).map((leg) => ({
        step,
        clients: [place.ends[leg][0]],
        isCaptured: has(leg, index),
        isSingle: true,
        isAttributable: true,
        mayHaveResponse: has(leg, index, 'server'),
        isRefusedWrite: leg === 0 && place.differsBy === 'responses',
      }));
    }

    const isNat = place.kind === 'nat';
    const isSingle = isNat || steps.slice(0, index + 1).some((_, earlier) => has(0, earlier) && has(1, earlier));
    const clients = place.ends.map(([client]) => client);
    const isCaptured = has(0, index) || has(1, index);
    const isAttributable = isSingle && (isNat || has(0, index, 'client'));
    return [{ step, clients, isCaptured, isSingle, isAttributable, mayHaveResponse: true, isRefusedWrite: false }];
  });
}

async function viewsOf(capture: Uint8Array) {
  let skipped = 0;
  const listed = await Array.fromAsync(
    dissect(capture, {
      apis: 'all',
      onSummary: ({ duplicatesSkipped }) => {
        skipped = duplicatesSkipped ?? 0;
      },
    }),
  );
  return {
    listed,
    skipped,
    withCopies: await Array.fromAsync(dissect(capture, { apis: 'all', showCopies: true })),
    onlyReads: await Array.fromAsync(dissect(capture)),
    timeline: await timeline(capture),
    summary: await summary(capture),
  };
}

type Views = Awaited<ReturnType<typeof viewsOf>>;
type AnyExchange = Views['listed'][number] | ExchangeRecord;

const isComplete = ({ status }: AnyExchange) => status === 'complete';
const names = (exchange: AnyExchange, { topic }: Step) => JSON.stringify([exchange.request, exchange.response]).includes(`"${topic}`);

/** The laws that a history breaks, as sentences. */
export async function brokenLaws(recording: Recording, lost: readonly Packet[]): Promise<string[]> {
  const views = await viewsOf(captureWithout(recording, lost));
  const truths = truthsOf(recording, lost);
  return [
    ...truths.flatMap((truth) => [...exchangeLaws(truth, views), ...timelineLaws(truth, views)]),
    ...countLaws(truths, views),
    ...refusalLaws(truths, views),
    ...copyLaws(recording, lost, views),
  ];
}

function* exchangeLaws({ step, clients, isCaptured, isSingle, isAttributable, mayHaveResponse }: Truth, { listed }: Views) {
  const own = listed.filter((exchange) => names(exchange, step) && clients.includes(exchange.client));
  const whole = own.filter(isComplete);
  if (isCaptured && whole.length === 0) yield `${step.topic} is not listed whole`;
  if (isSingle && own.length > 1) yield `${step.topic} is listed twice`;
  if (isAttributable && whole.some(({ client }) => client !== clients[0])) yield `${step.topic} is listed for the wrong client`;
  if (!mayHaveResponse && whole.length > 0) yield `${step.topic} has another client's response`;
}

function* timelineLaws({ step, clients, isCaptured, isSingle, isAttributable, isRefusedWrite }: Truth, views: Views) {
  if (step.action !== 'write' || isRefusedWrite) return;

  const writers = views.timeline.flatMap((row) => (row.type === 'history' && row.resourceName === step.topic ? row.by : []));
  const own = writers.filter(({ client }) => client !== null && clients.includes(client));
  if (isCaptured && own.length === 0) yield `timeline lacks the write to ${step.topic}`;
  if (isSingle && own.length > 1) yield `timeline has the write to ${step.topic} twice`;
  if (isAttributable && own.some(({ client }) => client !== clients[0])) yield `timeline has the wrong writer of ${step.topic}`;
}

const leastCount = (truths: readonly Truth[]) => truths.filter(({ isCaptured }) => isCaptured).length;
const mostCount = (truths: readonly Truth[]) => sumOf(truths, ({ isSingle }) => (isSingle ? 1 : 2));

function* countLaws(truths: readonly Truth[], views: Views) {
  for (const [apiKey, own] of Map.groupBy(truths, ({ step }) => step.apiKey)) {
    const row = views.summary.find((each) => each.type === 'api' && each.apiKey === apiKey);
    const { requests, answered } = row?.type === 'api' ? row : { requests: 0, answered: 0 };
    if (answered < leastCount(own)) yield `summary lacks a response of API ${apiKey}`;
    if (requests > mostCount(own)) yield `summary counts a request of API ${apiKey} twice`;

    const listed = views.listed.filter((exchange) => exchange.apiKey === apiKey && exchange.requestFrame.bytes > 0);
    if (requests !== listed.length) yield `summary and the exchanges disagree on the requests of API ${apiKey}`;
  }

  for (const row of views.summary) {
    if (row.type === 'finding' && row.severity === 'problem' && !EXPECTED_PROBLEMS.includes(row.code)) yield `summary reports ${row.code}`;
  }
}

function* refusalLaws(truths: readonly Truth[], views: Views) {
  const refusals = truths.filter(({ step }) => step.action === 'refusal');
  for (const [{ topic }, own] of Map.groupBy(refusals, ({ step }) => step)) {
    const rows = views.summary.flatMap((row) => (row.type === 'refusal' && row.resourceName === topic ? row : []));
    const count = sumOf(rows, (row) => row.count);
    if (count < leastCount(own)) yield `summary lacks the refusal of ${topic}`;
    if (count > mostCount(own)) yield `summary counts the refusal of ${topic} twice`;

    const hosts = own.map(({ clients }) => hostOf(clients[0] ?? ''));
    const isAttributable = own.every((truth) => truth.isAttributable);
    if (isAttributable && rows.some(({ address }) => !hosts.includes(address ?? ''))) yield `the wrong client was refused ${topic}`;
  }
}

function* copyLaws({ place, steps }: Recording, lost: readonly Packet[], { listed, skipped, withCopies, onlyReads }: Views) {
  for (const [index, step] of steps.entries()) {
    for (const [leg, [client]] of place.ends.entries()) {
      const isWhole = !lost.some((packet) => packet.leg === leg && packet.step === index);
      const isShown = withCopies.some((exchange) => exchange.client === client && names(exchange, step) && isComplete(exchange));
      if (isWhole && !isShown) yield `showCopies lacks ${step.topic} on leg ${leg}`;
    }
  }

  if (place.kind === 'clients' && withCopies.some(({ duplicateOf }) => duplicateOf !== undefined)) yield 'a client is taken for a proxy';
  if (listed.some(({ duplicateOf }) => duplicateOf !== undefined)) yield 'a copy is listed';
  if (skipped !== withCopies.length - listed.length) yield 'duplicatesSkipped is not the number that showCopies adds';

  const readsIn = (exchanges: readonly AnyExchange[]) =>
    exchanges.flatMap(({ apiName, id, client, status }) => (apiName === 'DescribeConfigs' ? `${id} ${client} ${status}` : [])).sort();
  if (readsIn(listed).join() !== readsIn(onlyReads).join()) yield 'what is joined depends on the APIs that are decoded';
}
