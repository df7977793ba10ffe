import type { KnownValue, ResourceMembers } from '../../contract/rows.ts';

/**
 * The synonyms that can supply the value of one config. This row is passed only to the tables of `timeline --key`; programs can read the
 * `synonyms` of the exchanges instead.
 */
export interface SynonymRow extends ResourceMembers {
  readonly type: 'synonyms';
  readonly key: string;
  /** Null unless the brokers differ. */
  readonly broker: string | null;
  /** Null unless several clusters have the resource. */
  readonly clusterId: string | null;
  /** A response disagrees with the last accepted change, so it is unknown which value the brokers use. */
  readonly isDisputed: boolean;
  /** In order of precedence: the first one wins. */
  readonly synonyms: readonly (KnownValue & { readonly key: string })[];
}
