import { inOrder } from '../../../instants.ts';
import type { Cluster } from '../../../model/cluster.ts';
import type { Exposure } from '../../../model/connections.ts';

/** The secrets that were sent in plaintext, in order of time. A config is none if a broker says so anywhere in the capture. */
export function exposuresOf({ connections, configs }: Cluster): Exposure[] {
  return inOrder(connections.exposures.all().filter(({ key }) => key === null || !configs.history.secrecy.isDescribedAsPlain(key)));
}
