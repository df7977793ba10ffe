import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { Scope } from '../../scope/scope.ts';

/** Whether a time is past `--until`. `--since` is ignored, because state from before the window, such as an offset, still applies in it. */
export function isAfterWindow(scope: Scope, at: PacketTime): boolean {
  return !scope.isBeforeWindowEnd(at);
}
