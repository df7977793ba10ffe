import { captureOf, type ScriptedConnection } from './lab.ts';

/** A capture that lacks the packets with a text in them. */
export function without(text: string, ...connections: ScriptedConnection[]): Uint8Array {
  const file = Buffer.from(captureOf(...connections));
  const parts = [file.subarray(0, 24)];
  for (let at = 24; at < file.length; at += parts.at(-1)?.length ?? 0) parts.push(file.subarray(at, at + 16 + file.readUInt32LE(at + 8)));
  return Buffer.concat(parts.filter((part) => !part.includes(text)));
}

/** Gives each request a correlation id of its own, so that no response can be paired with the wrong request. */
export const numbered = (scriptedConnection: ScriptedConnection): ScriptedConnection => ({
  ...scriptedConnection,
  script: scriptedConnection.script.map((scripted, correlationId) => ({ ...scripted, correlationId })),
});
