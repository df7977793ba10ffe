import type { Instant } from '../../contract/time.ts';
import { apiKeysOf } from '../../protocol/schema/api-keys.ts';
import type { Group } from '../entities/groups.ts';
import type { Topic } from '../entities/topics.ts';
import type { Client, Origin } from '../model/clients.ts';
import type { NamedResource } from '../model/errors.ts';
import type { Server } from '../model/server.ts';

/** Which view shows the evidence of a finding, and of what. scope/suggestion.ts makes a command of it, and adds the time and the user's filters. */
export type Evidence = View & Selection;

type View =
  /** One line for each exchange of these API keys, or of all. */
  | { readonly view: 'lines'; readonly apis?: Iterable<number> }
  /** `trace` also has the connects, closes and stalls that no exchange shows. */
  | { readonly view: 'trace' | 'timeline' }
  /** Tables show offsets as they were at the end of the capture, or `asOf` an earlier time. */
  | { readonly view: 'traffic' | 'summary'; readonly rows: string; readonly asOf?: Instant | null };

export interface Selection {
  /** Chosen by their client id, if they all have the same one. */
  readonly clients?: readonly Pick<Client, 'id'>[];
  /** A client's address, with or without its port. */
  readonly host?: string | undefined;
  readonly server?: Server | undefined;
  readonly resource?: Topic | Group | NamedResource | undefined;
  readonly configKey?: string | undefined;
  /** Error codes. */
  readonly errors?: readonly number[];
  readonly isUnanswered?: boolean;
  readonly slowerThanSeconds?: number;
  /** When the cause began, if that is not the finding's `first` or `proof`. */
  readonly since?: Instant | null | undefined;
}

const envelopes = apiKeysOf('Envelope');

/** The requests of one API that one client sent, or the Envelopes where only those were captured. */
export function requestsLike({ apiKey, client, endpoint }: Origin): Evidence {
  return endpoint === client.host ? { view: 'lines', apis: envelopes } : { view: 'lines', apis: [apiKey], clients: [client] };
}
