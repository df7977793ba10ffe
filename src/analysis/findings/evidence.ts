import { unique } from '../../base/collections.ts';
import type { Instant } from '../../contract/time.ts';
import { apiKeysOf } from '../../protocol/schema/api-keys.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import type { Group } from '../entities/groups/groups.ts';
import type { Partition, Topic } from '../entities/topics/topics.ts';
import type { ResponseWait } from '../inference/brokers/waits.ts';
import type { NamedResource } from '../model/requests/stored-failure.ts';

/**
 * The view that shows the evidence for a finding, and what to select in it. scope/suggestion.ts turns this into a suggested command, and
 * adds the time range and the user's filters.
 */
export type Evidence = View & EvidenceSelection;

type View =
  /**
   * One line per exchange of these API keys, or of all APIs if `apis` is absent. `withRecords`: one line per record instead. `withFaults`:
   * only the malformed exchanges, each with the field at which decoding stopped.
   */
  | { readonly view: 'lines'; readonly apis?: Iterable<number>; readonly withRecords?: boolean; readonly withFaults?: boolean }
  /** `trace` also shows connects, closes and stalls, which are not exchanges. */
  | { readonly view: 'trace' | 'timeline' }
  /** The record at one offset. */
  | { readonly view: 'record'; readonly partition: Partition; readonly offset: number }
  /** `rows` is the value for `--rows`. Tables show offsets as of the end of the capture, or as of the earlier time `asOf`. */
  | { readonly view: 'traffic' | 'summary'; readonly rows: string; readonly asOf?: Instant | null };

export interface EvidenceSelection {
  /**
   * The command filters by client id if these clients have one id, or, with `counted`, a few. It adds their hosts if others use the id too.
   * For the trace of a group, the default is the members that the finding is about.
   */
  readonly clients?: readonly Pick<Client, 'id' | 'host'>[];
  /** A client's address, with or without its port. */
  readonly host?: string | undefined;
  readonly server?: Server | undefined;
  readonly resource?: Topic | Group | NamedResource | undefined;
  readonly configKey?: string | undefined;
  /** Error codes. */
  readonly errors?: readonly number[];
  /**
   * The requests that the finding counted. They set the command's time range, so without `outcome` the first and the last are enough.
   * A command that lists exactly what the finding counted is labelled as evidence, and any other as context.
   */
  readonly counted?: readonly RequestInfo[] | undefined;
  /** Selects late, overdue or unanswered exchanges. If `counted` is set, the command excludes the uncounted ones where it can. */
  readonly outcome?: ResponseWait['outcome'];
  /** When the cause began, if that is neither the finding's start (`Finding.first`) nor the packet that proves it (`Finding.proof`). */
  readonly since?: Instant | null | undefined;
  /** A group whose `describe` page is suggested instead of the view. If the user gave a filter, the view is used, since pages take none. */
  readonly page?: Group;
}

const envelopes = apiKeysOf('Envelope');

/**
 * Evidence that lists all requests with the same APIs and clients as these. A broker forwards admin requests to the controller inside an
 * Envelope (KIP-590). If only that copy was captured, the Envelopes are listed too, and without a filter for the client, since a broker
 * sent them.
 */
export function evidenceOfRequests(oneOrMore: RequestInfo | readonly RequestInfo[]): Evidence {
  const requests = 'apiKey' in oneOrMore ? [oneOrMore] : oneOrMore;
  const directRequests = requests.filter((request) => !isForwardedCopy(request));
  const apis = unique(directRequests, ({ apiKey }) => apiKey);

  if (requests.some(isForwardedCopy)) return { view: 'lines', apis: [...apis, ...envelopes] };
  return { view: 'lines', apis, clients: unique(requests, ({ client }) => client) };
}

/** An Envelope has the address of the original client but not its port, so the endpoint of the request inside is only a host. */
function isForwardedCopy({ client, endpoint }: RequestInfo): boolean {
  return endpoint === client.host;
}
