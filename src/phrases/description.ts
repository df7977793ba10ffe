import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { Decoded } from '../protocol/decode/decoded.ts';
import type { Bodies } from '../protocol/decode/views.ts';
import type { Recent } from './recent.ts';
import { joined, type Say } from './words.ts';

/** One side of an exchange in a few words. They may hold bytes from the wire: whoever prints them escapes them. */
export interface Phrase {
  readonly text: string;
  /** What goes first where room is short: timeouts, the broker's error message. */
  readonly detail?: string;
  /** The text without what a narrow line can spare: the sources of configs, and keys that the response repeats. */
  readonly brief?: string;
  /** It differs from what an earlier response said. */
  readonly isChange?: boolean;
}

export interface Description {
  /** `Produce`, `Envelope: CreateTopics` */
  readonly api: string;
  readonly request: Phrase;
  readonly response: Phrase;
  /** What is missing of the exchange, and why: the end of the response's text. */
  readonly shortfall: string;
  /** An error, or less than a response. */
  readonly isBad: boolean;
}

/** What a response said of a topic. */
export interface TopicState {
  /** Of its bytes: most responses repeat the last one. */
  readonly checksum: number;
  readonly id: string | undefined;
  /** In order of their indexes. */
  readonly partitions: readonly PartitionState[];
}

export interface PartitionState {
  readonly index: number;
  readonly leader: number;
  readonly isr: string;
  readonly isUnderReplicated: boolean;
}

/** What the phrase of a message may draw on. */
export interface Context {
  readonly decoded: DecodedExchange;
  readonly message: Decoded;
  readonly say: Say;
  readonly showSecrets: boolean;
  /** Host and client id. */
  readonly client: string;
  readonly topicStates: Recent<TopicState>;
  /** Config keys that somebody wrote. */
  readonly writtenKeys: Recent<true>;
}

/** By message; each gets only bodies that were decoded to their end. */
export type Phrases = { readonly [Name in keyof Bodies]?: (body: Bodies[Name], context: Context) => Phrase | string };

export function phraseText({ text, detail }: Phrase): string {
  return detail ? joined(' ', text, `(${detail})`) : text;
}

/** The API and what it was asked. DescribeConfigs, the default API of lines and trees, goes without saying. */
export function askedText({ api, request }: Description, text = request.text): string {
  return api === 'DescribeConfigs' ? text : joined(' ', api, text);
}
