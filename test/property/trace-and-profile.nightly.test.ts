import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { sumOf } from '../../src/base/collections.ts';
import { type ProfileRow, type StepRow, trace } from '../../src/index.ts';
import { clientHost } from '../../src/wording/steps.ts';
import { strictSummary } from '../helpers/strict-summary.ts';
import { sweep } from '../helpers/sweep.ts';

// `trace` prints a client's profile above its steps, so the two must never contradict each other. Both are compared as a person reads them.

const recordings = ['captures', 'test/data'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.pcap(ng)?(\.gz)?$/.test(name) && !/^(answers|released|formats)\b/.test(name))
    .map((name) => join(folder, name)),
);

const numberIn = (text: string) => ({ once: 1, twice: 2 })[text] ?? Number.parseInt(text.replaceAll(',', ''), 10);

function restartsInSteps(steps: readonly StepRow[]): number {
  return sumOf(steps, ({ text }) => (text.startsWith('restarted') ? numberIn(/^restarted ([\d,]+)/.exec(text)?.[1] ?? 'once') : 0));
}

function restartsInProfile({ text }: ProfileRow): number {
  const [, times] = /Restarted (once|twice|[\d,]+)/.exec(text) ?? [];
  return times === undefined ? 0 : numberIn(times);
}

/** The records in the steps of some APIs; null if a step doesn't list all of them. `side` 0 is the request, and 1 the response. */
function recordsInSteps(steps: readonly StepRow[], apiNames: readonly string[], side: 0 | 1): number | null {
  const texts = steps.flatMap(({ apiName, text }) => (apiNames.includes(apiName ?? '') ? (text.split('→')[side] ?? '') : []));
  if (texts.some((text) => / \+\d/.test(text))) return null;
  return sumOf(texts.join(' ').match(/[\d,]+(?= records?\b)/g) ?? [], numberIn);
}

for (const path of sweep(recordings)) {
  test(`trace and the profiles agree on ${path}`, async (t) => {
    const allSteps = await trace(path);
    const profiles = (await strictSummary(path)).filter((row) => row.type === 'profile');
    t.is(
      profiles.length > 0,
      allSteps.some(({ apiName }) => apiName !== null),
    );
    for (const profile of profiles) {
      const { clientId, client, text, stages, reads, writes } = profile;
      const steps = allSteps.filter((step) => step.clientId === clientId && clientHost(step) === client);
      const says = (pattern: RegExp) => steps.some((step) => pattern.test(step.text));
      const who = `${clientId} on ${client}`;
      t.is(restartsInSteps(steps), restartsInProfile(profile), `restarts of ${who}`);
      t.is(says(/without (LeaveGroup|leaving its group)/), text.includes('without leaving its group'), `departure of ${who}`);
      if (stages.includes('leave')) t.true(says(/^LeaveGroup|, leaves\b/), `leave of ${who}`);

      const read = recordsInSteps(steps, ['Fetch', 'ShareFetch'], 1);
      if (read !== null && reads.length > 0)
        t.is(
          read,
          sumOf(reads, ({ records }) => records ?? 0),
          `records read by ${who}`,
        );
      // A step has the records that were sent, and the profile has those that were written.
      const isAllWritten = steps.every(
        (step) => step.apiName !== 'Produce' || (step.kind !== 'error' && !/no response|again|same batch/.test(step.text)),
      );
      const written = recordsInSteps(steps, ['Produce'], 0);
      if (written !== null && isAllWritten)
        t.is(
          written,
          sumOf(writes, ({ records }) => records ?? 0),
          `records written by ${who}`,
        );
    }
  });
}
