// Some libraries, such as those in Go, notice that a server has closed a connection only when they next write to it.

import { isBefore, isKnownBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { CapturedConnection } from './connections.ts';

/** Whether the server had closed the connection before a request began. A broker never closes only its own direction. */
export function wasSentAfterClose(request: RequestInfo, connection: CapturedConnection): boolean {
  const { outcome, ended, rejectedData, synCount, responses } = connection;
  if (outcome !== 'closed-by-server') return false;
  if (isKnownBefore(ended, request.sentAt)) return true;

  const mayHaveClosedBeforeCapture = synCount === 0 && responses === 0;
  return wasRejected(request, connection) && (mayHaveClosedBeforeCapture || rejectedData?.followsFin === true);
}

/** Whether TCP shows that the server can't have read a request. */
export function neverReachedServer(request: RequestInfo, connection: CapturedConnection): boolean {
  return wasSentAfterClose(request, connection) || wasRejected(request, connection);
}

/** Whether the server's TCP answered the request's data with a reset, and never acknowledged it. */
function wasRejected({ sentAt }: RequestInfo, { outcome, rejectedData }: CapturedConnection): boolean {
  return outcome === 'closed-by-server' && rejectedData !== null && !isBefore(sentAt, rejectedData.first);
}
