import { sumOf } from '../../../base/collections.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { emptyCounts } from '../../model/counts.ts';
import type { Details } from '../../model/details/details.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import type { Handler } from '../handler.ts';
import { errors } from '../requests/errors.ts';
import { isAfterWindow } from './time-window.ts';

/** `EndpointType.CONTROLLER` (KIP-919) */
const CONTROLLERS = 2;

/** A size is -1 after an error, and the largest int64 if it overflowed, as on EFS (`ReplicaManager.adjustForLargeFileSystems`). */
function sizeOrNull(bytes: number | undefined): number | null {
  return bytes === undefined || bytes < 0 || bytes >= 2 ** 63 ? null : bytes;
}

/** Reads which brokers a cluster lists, and their disks. */
export function nodeDetails({ nodes }: Details, _choice: SubjectChoice, scope: Scope): Handler {
  // The time at which a response shows that the brokers it lists were up. It is null for a response after the time window, which still
  // shows their addresses, but not that they were up within the window.
  const seenUpAt = ({ sentAt, answeredAt }: RequestInfo) => (isAfterWindow(scope, sentAt) ? null : answeredAt);

  return {
    readsMalformed: true,

    Metadata({ request, responseBody }) {
      for (const broker of responseBody?.brokers ?? []) nodes.recordListener(broker, request.server, seenUpAt(request));
    },

    DescribeCluster({ request, responseBody }) {
      if (responseBody === null || responseBody.endpointType === CONTROLLERS) return;
      for (const { brokerId: nodeId, host, port, rack, isFenced } of responseBody.brokers)
        nodes.recordListener({ nodeId, host, port, rack }, request.server, isFenced ? null : seenUpAt(request));
    },

    DescribeLogDirs({ request, requestBody, responseBody }) {
      if (responseBody === null || isAfterWindow(scope, request.sentAt)) return;
      for (const { logDir: path, errorCode, totalBytes, usableBytes, topics } of responseBody.results)
        nodes.disks.set(`${request.server} ${path}`, {
          request,
          path,
          errorCode,
          totalBytes: sizeOrNull(totalBytes),
          usableBytes: sizeOrNull(usableBytes),
          replicaBytes: sumOf(topics, ({ partitions }) => sumOf(partitions, ({ partitionSize }) => partitionSize)),
          // A null list of topics asks for all topics.
          hasAllReplicas: requestBody?.topics === null,
        });
    },
  };
}

/**
 * Counts the errors separately for each server, into `details.errorsByServer`. The model merges the errors of a cluster's brokers, so this
 * runs the same `errors` handler a second time, with stores of its own.
 */
export function serverErrors(details: Details, _choice: SubjectChoice, scope: Scope): Handler {
  const counts = emptyCounts(scope.model);
  counts.errors.separatesServers = true;
  details.errorsByServer = counts.errors;
  return {
    anyApi(exchange, model) {
      if (scope.isInWindow(exchange.request.sentAt)) errors.anyApi?.(exchange, model, counts);
    },
  };
}
