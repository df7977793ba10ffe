import { groupBy, lastWhere } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import { type ResponseSilence, SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { wouldShowResponse } from '../../capture/coverage.ts';
import { wouldShowClosing } from '../../capture/tcp-coverage.ts';
import { type ResponseWait, waits } from '../waits.ts';
import { provesFreeze } from './freeze-proof.ts';

// A silence is the time between two responses of a listener, which may just have been idle. Its `from` or `to` is null if that response is
// outside the capture. A silence is a freeze if a request waited for at least SILENCE_MILLIS of it.

/** A period in which a listener sent no response at all, although requests were waiting. */
export interface Freeze extends ResponseSilence {
  /** The later of two times: the listener's last response, and the first request that had to wait. */
  readonly first: PacketPosition;
  /** False if the silence may have another cause. Such a freeze counts only if another listener of the same broker has a proven outage. */
  readonly isProven: boolean;
}

/** The waits for a response that the capture proves: it shows the late response, or it would have shown a response or a close. */
export const coveredWaits = memoized((model) =>
  waits(model).filter(({ outcome, request, until }) => {
    if (outcome === 'late') return true;
    return wouldShowClosing(model) && wouldShowResponse(model, request, until);
  }),
);

/** Finds the freezes of all listeners. */
export function* freezes(model: Model): Generator<Freeze> {
  const longWaits = coveredWaits(model).filter(({ overdueMillis }) => overdueMillis >= SILENCE_MILLIS);
  const longWaitsByServer = groupBy(longWaits, ({ request }) => request.server);

  for (const [server, silences] of groupBy(model.servers.silences(), (silence) => silence.server)) {
    const waitsBySilence = groupBy(longWaitsByServer.get(server) ?? [], (wait) => silenceDuring(model, wait, silences));
    for (const [silence, blockedWaits] of waitsBySilence) {
      if (silence === null) continue;

      const firstRequestAt = blockedWaits[0].request.sentAt;
      const first = silence.from !== null && isAfter(silence.from, firstRequestAt) ? silence.from : firstRequestAt;
      yield { ...silence, first, isProven: provesFreeze(model, silence, first, blockedWaits) };
    }
  }
}

/** The latest silence that overlaps a wait by at least SILENCE_MILLIS. */
function silenceDuring({ capture }: Model, wait: ResponseWait, silences: readonly ResponseSilence[]): ResponseSilence | null {
  const beginsEarlyEnough = ({ from }: ResponseSilence) => from === null || elapsed(from, wait.until) >= SILENCE_MILLIS;
  const silence = lastWhere(silences, beginsEarlyEnough);
  if (silence === undefined) return null;

  const endsLateEnough = elapsed(wait.request.sentAt, silence.to ?? capture.end) >= SILENCE_MILLIS;
  return endsLateEnough ? silence : null;
}
