/** What a config key does, in our own words. */
export interface KeyDocs {
  /** One or two sentences. */
  readonly text: string;
  /** The keys on which its effect depends: `segment.ms` of the same owner, `broker:log.dirs` of another. */
  readonly dependsOn?: readonly string[];
}

export type KeyDocsTable = Readonly<Record<string, KeyDocs>>;
