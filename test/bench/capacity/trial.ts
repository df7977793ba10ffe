// Runs one command at one rate, and prints a `TrialResult` as JSON. capacity.ts starts it in a new network namespace, with a packet socket.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import type { WrittenSegment } from '../../helpers/tcp-packet.ts';
import { type SegmentSink, writeLinuxPacket } from '../packet-file.ts';
import { BROKER_PORT, Load } from './load.ts';

export interface Trial {
  /** The arguments of kafka-dissect, without the capture filter. */
  readonly words: readonly string[];
  /** Requests a second. */
  readonly rate: number;
  readonly seconds: number;
  readonly connections: number;
}

export interface TrialResult {
  readonly requests: number;
  readonly packetsSent: number;
  readonly packetsRead: number;
  /** The number that the command reported as dropped by the kernel. */
  readonly packetsDropped: number;
  /** Whether the screen ever said that it is behind. */
  readonly wasBehind: boolean;
  /** User plus system time of the command and its tcpdump. */
  readonly cpuSeconds: number;
  readonly loadCpuSeconds: number;
}

const START_TIMEOUT_MILLIS = 60_000;
/** libpcap holds the last packets back for up to a second. */
const LAST_PACKETS_MILLIS = 2000;
const PAUSE_MILLIS = 2;
/** The most packets that are sent without a pause, so that the terminal is read even if the load can't reach its rate. */
const MAX_BURST_PACKETS = 5000;
const MAX_PACKET_BYTES = 1514;
const CTRL_C = '\x03';

/** Sends each segment as an Ethernet frame through a bound packet socket. */
class PacketSocket implements SegmentSink {
  packets = 0;
  readonly #descriptor: number;
  readonly #buffer = Buffer.alloc(MAX_PACKET_BYTES);

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  segment(segment: WrittenSegment): void {
    const length = writeLinuxPacket(this.#buffer, 0, segment, this.packets++, performance.now() * 1000);
    writeSync(this.#descriptor, this.#buffer, 0, length);
  }
}

const [trialJson = '', descriptor] = process.argv.slice(2);
console.log(JSON.stringify(await run(JSON.parse(trialJson) as Trial, new PacketSocket(Number(descriptor)))));

async function run(trial: Trial, socket: PacketSocket): Promise<TrialResult> {
  const load = new Load(socket, trial.connections);

  // The trap keeps the shell alive after Ctrl-C, so that it prints the times.
  const command = `"$NODE" bin/kafka-dissect.js ${trial.words.join(' ')} --verbose --filter 'tcp port ${BROKER_PORT}'`;
  const line = `stty cols 120 rows 40; trap : INT; ${command}; times`;
  const env = { ...process.env, NODE: process.execPath, SHELL: '/bin/bash', TERM: 'xterm', LC_ALL: 'C.UTF-8' };
  const terminal = spawn('script', ['-qec', line, '/dev/null'], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const closed = once(terminal, 'close');
  let output = '';
  terminal.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });

  try {
    const deadline = performance.now() + START_TIMEOUT_MILLIS;
    while (!/Waiting for packets|listening on/.test(output)) {
      if (terminal.exitCode !== null || performance.now() > deadline) throw new Error(`the capture did not start: ${output}`);
      await sleep(100);
    }

    const cpuBefore = process.cpuUsage();
    await send(load, socket, trial);
    const { user, system } = process.cpuUsage(cpuBefore);

    await sleep(LAST_PACKETS_MILLIS);
    terminal.stdin.write(CTRL_C);
    await closed;
    const sent = { requests: load.requests, packetsSent: socket.packets, loadCpuSeconds: (user + system) / 1e6 };
    return { ...sent, ...figuresIn(stripVTControlCharacters(output)) };
  } finally {
    terminal.kill();
  }
}

async function send(load: Load, socket: PacketSocket, { rate, seconds }: Trial): Promise<void> {
  const began = performance.now();
  for (let elapsed = 0; elapsed < seconds; elapsed = (performance.now() - began) / 1000) {
    const burstEnd = socket.packets + MAX_BURST_PACKETS;
    while (load.requests < elapsed * rate && socket.packets < burstEnd) load.step();
    await sleep(PAUSE_MILLIS);
  }
}

/** The output ends with the command's closing line, and then the shell's times: its own, and those of its children. */
function figuresIn(output: string): Pick<TrialResult, 'packetsRead' | 'packetsDropped' | 'wasBehind' | 'cpuSeconds'> {
  const packets = [...output.matchAll(/read ([\d,]+) packets/g)].at(-1)?.[1];
  if (packets === undefined) throw new Error(`the command did not count its packets: ${output.slice(-2000)}`);

  const dropped = [...output.matchAll(/([\d,]+) packets? dropped by the kernel/g)].at(-1)?.[1] ?? '0';
  const times = [...output.matchAll(/(\d+)m([\d.]+)s/g)].slice(-2);
  return {
    packetsRead: Number(packets.replaceAll(',', '')),
    packetsDropped: Number(dropped.replaceAll(',', '')),
    wasBehind: /This screen is at least .* behind/.test(output),
    cpuSeconds: times.reduce((sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds), 0),
  };
}
