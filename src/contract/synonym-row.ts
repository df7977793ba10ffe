import type { KnownValue, ResourceMembers } from './rows.ts';

/** The values that compete for one config. Only the tables of `timeline --key` get it: programs have the `synonyms` of the exchanges. */
export interface SynonymRow extends ResourceMembers {
  readonly type: 'synonyms';
  readonly key: string;
  /** Null unless the brokers differ. */
  readonly broker: string | null;
  /** Null unless several clusters have the resource. */
  readonly clusterId: string | null;
  /** In order of precedence: the first one wins. */
  readonly synonyms: readonly (KnownValue & { readonly key: string })[];
}
