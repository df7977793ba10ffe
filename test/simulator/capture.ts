import { inOrderOfTime, type ScriptedConnection, timeAt } from '../helpers/lab.ts';
import { type CapturedPacket, pcapFile } from '../helpers/packets.ts';
import { FOLLOWER_HOST, FOLLOWER_ID } from './follower.ts';
import type { Connection } from './network.ts';
import { showsConnection, showsTime } from './view.ts';
import type { World } from './world.ts';

const EPOCH_SECONDS = Date.parse(timeAt(0)) / 1000;

export interface Capture {
  readonly file: Uint8Array;
  /** The file as if the capture had been stopped at a time of the story. */
  cutAt(time: number): Uint8Array;
  /** The argument of `--until`, and the file as if the capture had been stopped then. */
  readonly until: { readonly time: string; readonly cutFile: Uint8Array } | null;
}

/** Converts a time in a row to seconds from the start of the story. */
export const storyTimeOf = (time: string): number => Date.parse(time) / 1000 - EPOCH_SECONDS;

/** The time of the last packet that is judged, or null if there is none. A host's packets may end long before its capture does. */
export function endOf({ story: { view }, network }: World): number | null {
  const times = network.connections
    .filter((connection) => showsConnection(view, connection))
    .flatMap(packetTimesOf)
    .filter((at) => showsTime(view, at) && at < (view.until ?? view.to));
  return times.length === 0 ? null : times.reduce((latest, at) => Math.max(latest, at));
}

function packetTimesOf({ script, closedAt }: Connection): number[] {
  const times = script.flatMap(({ at, takes = 0, response }) => (response ? [at, at + takes] : [at]));
  return closedAt === null || times.length === 0 ? times : [...times, closedAt];
}

/** Encodes the packets that the story's view shows. */
export function captureOfView({ story: { view }, network }: World, end: number): Capture {
  const connections = network.connections.filter((connection) => showsConnection(view, connection) && connection.script.length > 0);
  const packets = inOrderOfTime(connections.map(scriptedConnectionOf)).filter((packet) => showsTime(view, timeOf(packet)));
  const cutAt = (time: number) => pcapFile(packets.filter((packet) => timeOf(packet) < time));
  if (view.until === null) return { file: pcapFile(packets), cutAt, until: null };

  // test/helpers/lab.ts captures a packet some microseconds after its scripted time.
  const until = end + 0.0005;
  return { file: pcapFile(packets), cutAt, until: { time: timeAt(until), cutFile: cutAt(until) } };
}

function scriptedConnectionOf({ host, broker, script, closedAt, closedBy }: Connection, index: number): ScriptedConnection {
  const client = `10.0.0.${host === FOLLOWER_HOST ? FOLLOWER_ID : 20 + host}:${40_000 + index}`;
  const server = `10.0.0.${broker}:9092`;
  return closedAt === null ? { client, server, script, closedBy: null } : { client, server, script, closedBy, closedAt };
}

const timeOf = ({ seconds = 0, nanos = 0 }: CapturedPacket) => seconds - EPOCH_SECONDS + nanos / 1e9;
