import type { Count } from './scalars.ts';

/**
 * One of the ten services with the most connections that were open at the end of the capture, or of the selected time. A connection counts
 * if the capture has a packet of it, but no FIN or reset. So one that was idle throughout is missing, and one whose host vanished counts.
 */
export interface OpenConnectionsRow {
  readonly type: 'openConnections';
  /** The service's name for people, which may change between versions. Scripts should use `topHost`. */
  readonly service: string;
  readonly open: Count;
  /** Those of `open` whose handshake is in the capture, or in the selected time. */
  readonly newlyOpened: Count;
  readonly hostCount: Count;
  /** The host with the most of these connections. */
  readonly topHost: {
    /** Its address, without a port. */
    readonly client: string;
    /** The id on the first of them; null if none could be read. */
    readonly clientId: string | null;
    readonly open: Count;
  };
  /** The open connections of all services together. */
  readonly total: Count;
  /** False if the capture has only packets with data. It then lacks the closes, so closed connections count too. */
  readonly showsCloses: boolean;
  /** Idle connections were dropped at a limit, so the counts may be too low. */
  readonly isLowerBound?: true;
}
