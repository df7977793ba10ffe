import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { ResponseConfig } from '../../protocol/decode/configs.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import type { Recent } from '../../protocol/decode/records/recent.ts';
import type { Bodies } from '../../protocol/decode/views.ts';
import { joined, type NameFormatter } from './words.ts';

/** A request or a response in a few words. The text may contain bytes from the wire, so it must be escaped when it is printed. */
export interface Phrase {
  readonly text: string;
  /** Secondary information, which is dropped first if space is short: timeouts, the broker's error message. */
  readonly detail?: string;
  /** A shorter `text` for narrow lines, without the sources of configs and without keys that the response repeats. */
  readonly brief?: string;
  /** Whether the message is or reports a change, such as a new leader, a new assignment or an aborted transaction. */
  readonly isChange?: boolean;
  /** Whether the message only prepares the client's work, like a Metadata request for no topics or the first round of a SCRAM login. */
  readonly isSetup?: boolean;
  /** Whether a response has no offset for any of the requested partitions. */
  readonly lacksOffset?: boolean;
}

export interface ExchangePhrases {
  /** `Produce`, `Envelope: CreateTopics` */
  readonly api: string;
  readonly request: Phrase;
  readonly response: Phrase;
  /** What is missing from the exchange, and why. The response's text ends with this. */
  readonly shortfall: string;
  /** Whether the response has an error, is incomplete, or is missing although it was due. */
  readonly isBad: boolean;
}

/** A topic's state in a Metadata or DescribeTopicPartitions response. */
export interface TopicState {
  /** The checksum of the topic's bytes in the response. Most responses repeat the previous one, and then need no comparison. */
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

/** The data that is available for building the phrase of a message. */
export interface Context {
  readonly decoded: DecodedExchange;
  readonly message: Decoded;
  readonly say: NameFormatter;
  readonly showSecrets: boolean;
  readonly full: boolean;
  /** A key for the client. */
  readonly client: string;
  readonly topicStates: Recent<string, TopicState>;
  /** The config keys that earlier requests wrote. */
  readonly writtenKeys: Recent<string, true>;
  /** For a list of described configs, those that were named, and the text. Resources with equal configs share the list. */
  readonly notableTexts: WeakMap<readonly ResponseConfig[], { readonly notable: readonly ResponseConfig[]; readonly text: string }>;
}

/** A phrase function for each message name. Each is called only for bodies that were fully decoded. */
export type Phrases = { readonly [Name in keyof Bodies]?: (body: Bodies[Name], context: Context) => Phrase | string };

export function phraseText({ text, detail }: Phrase): string {
  return detail ? joined(' ', text, `(${detail})`) : text;
}

/** The API name and the request's phrase. The name DescribeConfigs is left out, since it is the default API of lines and trees. */
export function askedText({ api, request }: ExchangePhrases, text = request.text): string {
  return api === 'DescribeConfigs' ? text : joined(' ', api, text);
}
