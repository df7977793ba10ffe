import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { type MessageView, messageView } from '../../src/output/report/message-view.ts';
import type { ListedExchange, Report, ReportData, StoredFrame } from '../../src/output/report/report.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import { type MessageSide, Schemas } from '../../src/protocol/schema/schemas.ts';
import type { FindingLabel } from '../../src/wording/finding-lines.ts';
import { messageOf, messageText } from '../../src/wording/message.ts';
import { passagesOf } from '../../src/wording/passages.ts';
import { type Claim, packetKey, type ReportFinding, unlinked } from '../../src/wording/report.ts';
import { connectionOnPort, leaders, range } from '../helpers/group-lab.ts';
import { alter, captureOf, describeConfigs, type ScriptedConnection } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { batch, commit, fetchExchange, produce, topicNames } from '../helpers/traffic-lab.ts';

const MESSAGE_TOO_LARGE = 10;
const [SET, DELETE] = [0, 1];
const DEFAULT_CONFIG = 5;

/**
 * A one-minute capture of broker 1. Client "uploader" writes 2 records per second to `topic`. From second 20 to second 40 the broker
 * rejects them, because client "terraform" has lowered max.message.bytes. Client "tracker" writes 10 records per second to "clicks".
 * `group` consumes that topic, with a lag of 30 records.
 */
export function incident({ topic = 'documents', uploader = 'uploader', group = 'billing' } = {}): Uint8Array {
  const seconds = range(60);
  const key = 'max.message.bytes';
  const upload = (second: number) => {
    const errorCode = second >= 20 && second < 40 ? MESSAGE_TOO_LARGE : 0;
    return produce(second + 0.5, { [`${topic}-0`]: { records: [batch(2, { valueBytes: 2000 })], errorCode } });
  };
  const click = (second: number) => produce(second + 0.2, { 'clicks-0': { records: [batch(10)], baseOffset: 100 + 10 * second } });
  const read = (second: number) => {
    const offset = 70 + 10 * second;
    const fetched = { highWatermark: offset + 40, records: [batch(10, { offset })] };
    return [
      fetchExchange(second + 0.3, { 'clicks-0': { fetchOffset: offset } }, { 'clicks-0': fetched }),
      commit(second + 0.4, group, { 'clicks-0': { committedOffset: offset + 10 } }),
    ];
  };
  return captureOf(
    connectionOnPort(
      'kafka-ui',
      1,
      topicNames(0, topic, 'clicks'),
      describeConfigs(1, `topic:${topic}`, [{ key, value: '1048576', source: DEFAULT_CONFIG }]),
      topicNames(59.998),
    ),
    connectionOnPort('terraform', 2, alter(20.1, `topic:${topic}`, [[key, SET, '2048']])),
    connectionOnPort('oncall', 3, alter(40.1, `topic:${topic}`, [[key, DELETE, null]])),
    connectionOnPort(uploader, 4, seconds.map(upload)),
    connectionOnPort('tracker', 5, seconds.map(click)),
    connectionOnPort('reader', 6, seconds.flatMap(read)),
  );
}

/** A one-minute capture at broker 1 of 2, which is down from second 20 to second 40. Otherwise two hosts write 10 records per second each. */
export function restartOfCapturedBroker(): Uint8Array {
  const write = (clientId: string, at: number) => ({ ...produce(at, { 'orders-0': { records: [batch(10)] } }), clientId });
  const writes = (host: string, from: number) => range(20).map((second) => write(`app-on-${host}`, from + second + 0.25));
  const connections = ['10.0.0.8', '10.0.0.9'].flatMap((host): ScriptedConnection[] => [
    {
      client: `${host}:5000`,
      script: [{ ...leaders(0, [1, 2]), clientId: `app-on-${host}` }, ...writes(host, 0)],
      closedBy: 'server',
      closedAt: 20,
    },
    { client: `${host}:5001`, script: [], syn: 'refused', closedAt: 22 },
    { client: `${host}:5002`, script: writes(host, 40), closedAt: 59.99 },
  ]);
  return captureOf(...connections);
}

/** A Metadata response with the topics `t0`, `t1` and so on, and writes to the last but one of them. */
export function manyTopics(count: number): Uint8Array {
  const names = range(count).map((index) => `t${index}`);
  return captureOf(connectionOnPort('app', 1, topicNames(0, ...names), produce(1, { [`t${count - 2}-0`]: { records: [batch(1)] } })));
}

export interface WrittenPage extends ReportData {
  readonly html: string;
  /** All the text that can be extracted from the page, including its decompressed report data and frames. */
  readonly everything: string;
}

export function unpackPage(html: string): WrittenPage {
  const unpacked = (id: string) => gunzipSync(Buffer.from(new RegExp(` id="${id}">([^<]+)<`).exec(html)?.[1] ?? '', 'base64'));
  const [json, bytes] = [unpacked('report-data').toString(), unpacked('frames')];
  // Leave out the base64 of the compressed blocks, which could contain any short string by chance.
  const text = html.replace(/ id="(worker|report-data|frames)">[^<]+</g, '><');
  return { html, report: JSON.parse(json) as Report, bytes, everything: text + json + bytes.toString('latin1') };
}

export async function pageOf(...args: readonly string[]): Promise<WrittenPage> {
  const { code, stdout, stderr } = await runCli(['report', '-q', ...args]);
  if (code !== 0) throw new Error(stderr);
  return unpackPage(stdout);
}

export function proofOf({ exchanges, proofs }: Report, claim: Pick<Claim, 'at'> | undefined): ListedExchange | undefined {
  return exchanges.find(({ id }) => claim?.at && id === proofs[packetKey(claim.at)]);
}

const schemas = new Schemas();
schemas.add(messages);

/** Decodes the request or the response of an exchange in the same way as the page's web worker. */
export function viewOf({ report, bytes }: ReportData, exchange: ListedExchange | undefined, side: MessageSide): MessageView {
  const { request, response, correlationId } = exchange as ListedExchange;
  const frameAt = (index: number | null) => {
    const facts = report.frames[index as number] as StoredFrame;
    return { facts, bytes: bytes.subarray(...facts.stored) };
  };
  return messageView(schemas, {
    ...report,
    request: request === null ? null : frameAt(request),
    response: side === 'request' ? null : frameAt(response),
    correlationId,
  });
}

const folders: string[] = [];

/** Writes a capture to a temporary file and returns its path. Tests can share the file until {@link removeCaptures} is called. */
export function captureFile(bytes: Uint8Array): string {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-page-'));
  folders.push(folder);
  writeFileSync(join(folder, 'lab.pcap'), bytes);
  return join(folder, 'lab.pcap');
}

export function removeCaptures(): void {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
}

/** The lines of a finding that have this label, as one text; null if it has none. */
export function textUnder(label: FindingLabel, finding: ReportFinding | undefined): string | null {
  return finding?.lines.flatMap((line) => (line.label === label ? unlinked(line.text) : [])).join(' ') || null;
}

/** The advice of a `finding` row as a report has it. As on a terminal, the punctuation around a command is left out. */
export function printedAdvice(row: object): string | null {
  const passages = passagesOf(messageOf(row, 'advice') ?? []);
  return passages.map(({ text }) => messageText(text)).join(' ') || null;
}
