/** The kind of a value from a capture, which determines its pseudonym under `--redact`. */
export type ValueKind =
  'client' | 'topic' | 'group' | 'resource' | 'cluster' | 'user' | 'principal' | 'host' | 'endpoint' | 'value' | 'text';
