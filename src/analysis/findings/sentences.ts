// Selects and punctuates the sentences of a finding, for both its facts and its advice.

import { type Message, messageText } from '../../wording/message.ts';
import * as say from '../names/say.ts';
import type { LinkedFinding } from './link.ts';
import type { Finding, OptionalSentence, Sentences } from './rule.ts';

/** Whether the sentences contain one of the config keys that are relevant to a finding. */
export function mentionsConfigOf({ showValuesOf = [] }: Finding, sentences: Sentences): boolean {
  const text = messageText(paragraph(sentences));
  return showValuesOf.some((key) => text.includes(key));
}

/** A rule's guess is dropped once another finding explains this one, unless the guess may explain that other finding too. */
export function probableCauseOf({ finding, cause }: LinkedFinding): OptionalSentence {
  const isExplainedByCause = cause !== null && !finding.isProbableCauseDeeper;
  return isExplainedByCause ? null : finding.probableCause;
}

/** The doubt whether a finding is a problem. Harm or a cause settles it. */
export function doubtOf({ finding, cause }: LinkedFinding): OptionalSentence {
  return finding.harm || cause !== null ? null : finding.doubt;
}

export function paragraph(sentences: Sentences): Message {
  return say.joined(' ', ...sentences.map((words) => words && sentence(words)));
}

export function sentence(words: Message): Message {
  return [...capitalized(words), '.'];
}

/** Matches `the broker`, but not `retention.ms` or `acks=1`. */
const STARTS_WITH_PLAIN_WORD = /^[a-z]+(?![.=\w])/;

/** Capitalizes only our own words. A config key or a name from the capture keeps its case. */
export function capitalized(words: Message): Message {
  const [first, ...rest] = words.filter((part) => part !== '');
  if (typeof first !== 'string' || !STARTS_WITH_PLAIN_WORD.test(first)) return words;
  return [first.charAt(0).toUpperCase() + first.slice(1), ...rest];
}
