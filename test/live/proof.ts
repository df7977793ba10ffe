import { spawnSync } from 'node:child_process';
import { connect } from 'node:net';
import type { ExecutionContext, TestFn } from 'ava';
import { isLossCode } from '../../src/diagnostics.ts';
import { whyMissing } from '../helpers/maven.ts';
import { ALICE, BOB, type Broker } from './broker.ts';
import { CATALOGUE_CORRELATION_ID, compareCatalogue, describeAllFrame } from './catalogue.ts';
import { type Client, nodeClient } from './clients.ts';
import { type Arrived, LiveCapture } from './live-capture.ts';
import { knownOf, lastPacketTimeMs } from './printed.ts';
import type { KnownExchange } from './request-log.ts';
import { type Running, stopAll, until } from './running.ts';
import { MAX_DELIVERY_MS } from './tcpdump.ts';

/** Long enough to also download the broker and the clients. */
const START_TIMEOUT_MS = 10 * 60_000;
const WAIT_MS = 15_000;
const PROBE = 'probe';
/** A DescribeConfigs v1 request from client `probe`, with correlation id 1, for all keys of topic `t`. */
const PROBE_FRAME = Buffer.from('0000001c 0020 0001 00000001 0005 70726f6265 00000001 02 0001 74 ffffffff 01'.replaceAll(' ', ''), 'hex');

/** A client whose traffic is captured and checked. */
export interface Watched {
  /** The name in the test title, which is also the client id. */
  readonly name: string;
  readonly client: Client;
  /** The DescribeConfigs version that the client uses with this broker. */
  readonly version: number;
  /** A program that the client needs in addition to Java, Maven, npm and tcpdump. */
  readonly needs?: string;
}

/** Returns the reason why live tests cannot run on this machine, or null if they can. */
export function whyNotLive(): string | null {
  const missing = ['java', 'mvn', 'npm', 'tcpdump'].map(whyMissing).find((reason) => reason !== null);
  if (missing) return missing;
  // `tcpdump -L` opens the interface, lists its link types and exits, which tests the permission to capture.
  const { status, stderr } = spawnSync('tcpdump', ['-i', 'lo', '-L'], { encoding: 'utf8' });
  return status === 0 ? null : `no right to capture: ${stderr.trim().split('\n')[0]}`;
}

/**
 * Registers the live tests for one broker. They check that both capture methods (a pipe from tcpdump, and `--interface`) promptly print
 * exactly the exchanges that the broker logs for each client. If live tests cannot run, they are skipped with the reason in their titles.
 */
export function proveLive(test: TestFn<unknown>, kafka: string, start: () => Promise<Broker>, clients: readonly Watched[]): void {
  const unavailable = whyNotLive();
  let broker: Broker;
  let captures: readonly LiveCapture[] = [];

  function live(title: string, needs: string | undefined, implementation: (t: ExecutionContext) => Promise<void>): void {
    const why = unavailable ?? (needs ? whyMissing(needs) : null);
    if (why === null) test.serial(`${kafka}: ${title}`, implementation);
    else test.skip(`${kafka}: ${title} (skipped: ${why})`, implementation);
  }

  if (unavailable === null) {
    test.before(async (t) => {
      t.timeout(START_TIMEOUT_MS);
      broker = await start();
      await nodeClient('describe-with-kafkajs.js', undefined, { create: true })(broker, PROBE).succeeded();
      captures = [LiveCapture.pipe(filterOf(broker), broker), LiveCapture.interface(filterOf(broker), broker)];
      await Promise.all(captures.map((capture) => captureBegins(capture, broker)));
    });
    test.after.always(async () => {
      await stopAll();
      broker?.remove();
    });
  }

  for (const { name, client, version, needs } of clients) {
    live(`${name} speaks version ${version}, and what the broker logs of it is printed, member for member`, needs, async (t) => {
      const process = client(broker, name);
      await process.succeeded();
      const logged = await compared(t, broker, process, name, captures);
      t.deepEqual([...new Set(logged.map(({ apiVersion }) => apiVersion))], [version]);
    });
  }

  live("the catalogue has the broker's config keys, types, defaults and fallbacks", undefined, async (t) => {
    await probe(broker, describeAllFrame(PROBE));
    const logged = () => exchangesOf(broker.logged(), PROBE).find(({ correlationId }) => correlationId === CATALOGUE_CORRELATION_ID);
    await until(
      () => 'the request log',
      () => logged() !== undefined,
      WAIT_MS,
    );
    compareCatalogue(t, /\d+\.\d+/.exec(kafka)?.[0] ?? '', logged()?.response);
  });

  live('a capture that begins in the middle of a connection prints what comes after that', undefined, async (t) => {
    const name = 'in-mid-connection';
    const client = nodeClient('describe-with-kafkajs.js', undefined, { againAtEndOfInput: true })(broker, name);
    await until(
      () => `an exchange of ${name}: ${client.words}`,
      () => exchangesOf(broker.logged(), name).length === 1,
      WAIT_MS,
    );
    const capture = LiveCapture.interface(filterOf(broker), broker);
    await captureBegins(capture, broker);
    client.child.stdin?.end();
    await client.succeeded();
    await compared(t, broker, client, name, [capture], 1);
    await capture.stop();
  });

  live('exchanges are printed as soon as tcpdump delivers their last packet', undefined, async (t) => {
    for (const { arrived, name } of captures) {
      // Probe requests are excluded, because the first ones are captured while kafka-dissect is still starting.
      const proper = arrived.filter((each) => !isProbe(each));
      const delays = proper.map(({ exchange, atMs }) => atMs - lastPacketTimeMs(exchange)).sort((a, b) => a - b);
      const median = delays[delays.length >> 1] as number;
      t.log(`${name}: median ${median.toFixed(1)} ms, worst ${delays.at(-1)?.toFixed(1)} ms of ${delays.length}`);
      t.true(median < MAX_DELIVERY_MS);
    }
  });

  live('nothing is lost, nothing else is printed, no password, and capturing ends as it should', undefined, async (t) => {
    const logged = broker.logged().filter(({ clientId }) => clientId !== PROBE);
    for (const capture of captures) {
      const { code, stderr, summary } = await capture.stop();
      t.is(code, capture.name === '-' ? 0 : 130, stderr);
      t.deepEqual(
        summary?.unread.filter(({ diagnostic }) => isLossCode(diagnostic)),
        [],
        stderr,
      );
      const printed = capture.arrived.filter((each) => !isProbe(each));
      t.is(printed.length, logged.length);
      for (const { password } of [ALICE, BOB]) t.false(`${capture.stdout}${stderr}`.includes(password));
    }
  });
}

/** Capturing may begin between a probe's request and its response, which then has no client id. */
function isProbe({ exchange }: Arrived): boolean {
  if (exchange.request !== null) return exchange.clientId === PROBE;
  return exchange.correlationId === 1 && JSON.stringify(exchange.response).includes('"resourceName":"t"');
}

function filterOf({ open, secured }: Broker): string {
  return [open, secured].map((address) => `tcp port ${address.split(':')[1]}`).join(' or ');
}

/** Sends probe requests until one appears in the output. There is no other way to tell that capturing has started. */
async function captureBegins(capture: LiveCapture, broker: Broker): Promise<void> {
  const before = capture.arrived.length;
  await until(
    () => `the capture to begin: ${capture.stderr}`,
    async () => {
      if (capture.hasEnded) throw new Error(`it ended: ${capture.stderr}`);
      await probe(broker);
      return capture.arrived.length > before;
    },
    WAIT_MS,
  );
}

/** Sends a request and waits for the response. */
function probe({ open }: Broker, frame: Uint8Array = PROBE_FRAME): Promise<void> {
  const [host, port] = open.split(':');
  return new Promise((resolve, reject) => {
    const socket = connect(Number(port), host, () => socket.write(frame));
    socket.once('data', () => socket.end());
    socket.once('error', reject);
    socket.once('close', () => resolve());
  });
}

function exchangesOf(exchanges: readonly KnownExchange[], clientId: string): KnownExchange[] {
  return exchanges.filter((exchange) => exchange.clientId === clientId);
}

/**
 * Compares the exchanges that the captures printed for a client with those in the broker's request log, including the order of their
 * members, and returns the logged ones. The first `missed` logged exchanges are skipped. The output and the log can both lag behind the
 * client's exit, so this first waits until they have the same number of exchanges.
 */
async function compared(
  t: ExecutionContext,
  broker: Broker,
  client: Running,
  name: string,
  captures: readonly LiveCapture[],
  missed = 0,
): Promise<readonly KnownExchange[]> {
  const logged = () => exchangesOf(broker.logged(), name).slice(missed);
  const arrived = (capture: LiveCapture) => capture.arrived.filter(({ exchange }) => exchange.clientId === name);
  const settled = () => logged().length > 0 && captures.every((capture) => arrived(capture).length === logged().length);
  await until(() => '', settled, WAIT_MS).catch(() => t.log(`they differ in number; the client said: ${client.words}`));
  const expected = inOrder(logged());
  for (const capture of captures) {
    const printed = arrived(capture).map(({ exchange }) => exchange);
    t.deepEqual(new Set(printed.map(({ status }) => status)), new Set(['complete']));
    const known = inOrder(printed.map(knownOf));
    t.deepEqual(known, expected);
    t.is(JSON.stringify(known), JSON.stringify(expected));
  }
  return expected;
}

/** Sorts by client address and correlation id. The broker may log exchanges of different connections in a different order than captured. */
function inOrder(exchanges: readonly KnownExchange[]): KnownExchange[] {
  const key = ({ client, correlationId }: KnownExchange) => `${client} ${String(correlationId).padStart(10, '0')}`;
  return [...exchanges].sort((a, b) => (key(a) < key(b) ? -1 : 1));
}
