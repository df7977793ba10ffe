import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { Scope } from '../../scope/scope.ts';

/**
 * Whether a time lies after the window of `--since` and `--until`. Handlers that follow a state, such as an offset, skip only these times,
 * because what happened before the window still applies in it.
 */
export function isAfterWindow(scope: Scope, at: PacketTime): boolean {
  // A null end is open, so this tests the whole span from `at` onwards.
  return !scope.isBeforeWindowEnd(at);
}
