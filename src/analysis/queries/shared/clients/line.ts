import type { Trait } from '../../../../contract/profile-row.ts';
import type { Message } from '../../../../wording/message.ts';

/** One sentence of a profile. */
export interface ProfileSentence {
  /** The sentence, without its full stop. */
  readonly text: Message;
  /**
   * A shorter form for the client's page, whose tables already have the topics and totals. If it is absent, the page shows `text`. If it is
   * empty, the page leaves the sentence out.
   */
  readonly brief?: Message | undefined;
  /** The unusual traits that the sentence reports. */
  readonly traits: readonly Trait[];
}

/** A sentence whose words are put together only if it is shown. `summary` needs only the traits of most clients. */
export interface DeferredSentence extends Pick<ProfileSentence, 'traits'> {
  words(): SentenceWords;
}

export type SentenceWords = Omit<ProfileSentence, 'traits'>;
export type ProfileLine = ProfileSentence | DeferredSentence;

/** Makes a sentence. `false` stands for no trait, so that a caller can write `line(text, hasNoAcks && 'no-acks')`. */
export function line(text: Message, ...traits: readonly (Trait | false)[]): ProfileSentence {
  return { text, traits: traits.filter((trait) => trait !== false) };
}
