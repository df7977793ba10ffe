/** The topics that findings are about. Only the tables of `timeline --key` get it, and name them however long a list is. */
export interface NotableTopicsRow {
  readonly type: 'notable-topics';
  readonly topics: readonly string[];
}
