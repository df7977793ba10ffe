import type { Client } from '../../../../request/request-info.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { wouldShowClosing } from '../../../inference/capture/tcp-coverage.ts';
import { shortConnections } from '../../../inference/connections/short-connections.ts';
import { type Model, memoized } from '../../../model/model.ts';

export function clientOf({ network }: Model, { stream }: CapturedConnection): Client | null {
  return network.byStream.get(stream)?.client ?? null;
}

export function hasOneProduce({ network }: Model, { stream }: CapturedConnection): boolean {
  return network.byStream.get(stream)?.produces === 1;
}

/** Whether the client got its responses, and closed the connection within seconds. */
export function isShortLived(model: Model, connection: CapturedConnection): boolean {
  return shortLivedConnections(model).has(connection);
}

const shortLivedConnections = memoized((model) => new Set(shortConnections(model, 'completed').flat()));

export function isLeftOpen(model: Model, { outcome }: CapturedConnection): boolean {
  return outcome === 'open' && wouldShowClosing(model);
}
