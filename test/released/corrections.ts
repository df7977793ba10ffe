import { readFileSync } from 'node:fs';
import type { Correction } from './breaks.ts';
import { RELEASES } from './command-lines.ts';

/** test/data/released/README.md explains the members. */
interface ListedCorrection extends Correction {
  readonly only: string;
  readonly lastRelease: string;
}

export const listedCorrections = JSON.parse(readFileSync('test/released-corrections.json', 'utf8')) as ListedCorrection[];

/** A release that came after a correction has the right result, so it is compared in full. */
export function correctionsFor(release: string, commandLine: string, corrections = listedCorrections): Correction[] {
  return corrections.filter(({ only, lastRelease }) => {
    const hadFault = RELEASES.indexOf(release) <= RELEASES.indexOf(lastRelease);
    return hadFault && new RegExp(only).test(commandLine);
  });
}
