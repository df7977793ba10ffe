import { inOrder } from '../../../request/instants.ts';
import type { Exposure } from '../../model/connections/connections.ts';
import type { Model } from '../../model/model.ts';

/**
 * The secrets that were sent in plaintext, sorted by time. A secret has a `key` if it is a config value. Such a value doesn't count if a
 * broker describes the key as not sensitive anywhere in the capture.
 */
export function exposuresOf({ connections, configs }: Model): Exposure[] {
  return inOrder(connections.exposures.all().filter(({ key }) => key === null || !configs.history.secrecy.isDescribedAsPlain(key)));
}
