import type { ResourceMembers } from '../../contract/rows.ts';

/** Says why a config's value may not count. This row is passed only to the tables of `timeline`. */
export interface ConfigNoteRow extends ResourceMembers {
  readonly type: 'config-note';
  readonly key: string;
  /** Null unless the capture has several clusters. */
  readonly clusterId: string | null;
  /**
   * - `caveat`: the value may not be used;
   * - `overridden`: it is, but not everywhere;
   * - `replaced`: a default changed after it was described;
   * - `unexplained`: it is an override of a new topic, and the capture doesn't show who set it.
   */
  readonly kind: 'caveat' | 'overridden' | 'replaced' | 'unexplained';
  readonly text: string;
}
