// The build generates the JSON Schema from the types in this folder, and their doc comments become its descriptions
// (tools/record-schemas.ts). These aliases and the tags in comments express constraints that TypeScript can't. `@added` marks a member that
// an earlier release didn't print: the schema doesn't require it, so that stored NDJSON stays valid.

/** @asType integer */
export type Integer = number;

/**
 * @asType integer
 * @minimum 0
 */
export type Count = number;

/**
 * @format date-time
 * @pattern ^[+-]?\d{4,6}-\d\d-\d\dT\d\d:\d\d:\d\d\.(\d{6}|\d{9})Z$
 */
export type Time = string;

/** A principal in the brokers' notation, such as `User:bob`; null if it isn't known. */
export type Principal = string | null;
