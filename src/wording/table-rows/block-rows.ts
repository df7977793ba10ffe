// The body of `summary`: how each topic is used, and which configs are overridden. Only tables for people and the HTML report get these
// rows, so they are not part of the output contract. The report has its own kind of `Text`.

/** A few words that state one fact. A terminal keeps them on one line if it can. */
export interface Clause<Text = string> {
  readonly text: Text;
  /** The fact is worth a look, such as one key for all records. It is highlighted and orders the blocks, but is no finding. */
  readonly isUnusual: boolean;
}

/** A subject, and the facts about it. */
export interface Statement<Text = string> {
  readonly name: Text;
  readonly clauses: readonly Clause<Text>[];
}

/** A service or a group that uses a topic. A `reader` has no known group, and a `client` only asked for the topic's metadata. */
export interface TopicUser<Text = string> extends Statement<Text> {
  readonly kind: 'writer' | 'group' | 'reader' | 'client';
  /** A group falls behind or makes no progress, and no finding says so. */
  readonly hasUnreportedTrouble?: boolean;
  /** A group's fetches, if they are of other partitions than its commits. Its name says of which. */
  readonly fetchedPart?: Statement<Text> | undefined;
  readonly members: readonly Statement<Text>[];
}

/** A topic with its users, or a resource with its configs. */
export interface Block<Text = string> extends Statement<Text> {
  /** A finding is about its subject. */
  readonly isRelevant: boolean;
  /** Within each kind, the most notable comes first. */
  readonly users: readonly TopicUser<Text>[];
  /** Of a block with totals: those of its resources that have no block of their own, as in `3 more topics`. */
  readonly remainder?: Clause;
}

/** A section of blocks, the most notable first. */
export interface BlocksRow<Text = string> {
  readonly type: 'blocks';
  readonly kind: 'topics' | 'configs';
  /** Shown beside the section's title. */
  readonly note: Text;
  readonly blocks: readonly Block<Text>[];
  /** The number of further subjects, which have no block. */
  readonly omitted: number;
  /** Sentences that follow the blocks. */
  readonly remarks: readonly Clause<Text>[];
}

/** The APIs of the requests that findings are about. */
export interface FindingApisRow {
  readonly type: 'finding-apis';
  readonly apiKeys: readonly number[];
}

/** A text in an object of its own, to which its message can be attached for `--redact`. */
export interface TextMember {
  readonly text: string;
}

/** A table of what TCP headers show: of the servers whose traffic can't be read, or of the closes that recur. */
export interface ConnectionTableRow {
  readonly type: 'connection-table';
  readonly kind: 'servers' | 'closes';
  readonly title: TextMember;
  readonly note: TextMember;
  readonly columns: readonly { readonly heading: string; readonly isNumber?: boolean; readonly isExtra?: boolean }[];
  readonly rows: readonly { readonly cells: readonly TextMember[]; readonly isNotable: boolean }[];
  readonly legend: readonly TextMember[];
  /** The last column holds text of any length. */
  readonly prose: boolean;
}

export type BodyRow = BlocksRow | FindingApisRow | ConnectionTableRow;
