/**
 * The topics that findings are about. This row is passed only to the tables of `timeline --key`, which name these topics even when they
 * shorten a list.
 */
export interface NotableTopicsRow {
  readonly type: 'notable-topics';
  readonly topics: readonly string[];
}
