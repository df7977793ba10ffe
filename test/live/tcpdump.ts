import { setTimeout as sleep } from 'node:timers/promises';
import { Running, until } from './running.ts';

/** The kernel keeps packets for up to a second before tcpdump gets them. The rest allows for a busy machine. */
export const MAX_DELIVERY_MS = 1500;

/** A tcpdump that is stopped only when it has the packets sent so far. It would discard those that the kernel still holds. */
class Tcpdump extends Running {
  override async stop(signal?: NodeJS.Signals): Promise<number | null> {
    if (!this.hasEnded) await sleep(MAX_DELIVERY_MS);
    return super.stop(signal);
  }
}

/** Captures loopback into a file or FIFO. A shell opens it, since opening a FIFO waits for its reader. */
export function tcpdumpInto(path: string, filter: string): Running {
  return new Tcpdump('sh', ['-c', 'exec "$@" >"$0"', path, 'tcpdump', '-i', 'lo', '-U', '-B', '65536', '-w', '-', filter]);
}

/** Captures loopback into a file, and returns when tcpdump is listening. */
export async function startTcpdump(file: string, filter: string): Promise<Running> {
  const tcpdump = tcpdumpInto(file, filter);
  await until(
    () => `tcpdump: ${tcpdump.words}`,
    () => tcpdump.words.includes('listening on'),
    30_000,
  );
  return tcpdump;
}
