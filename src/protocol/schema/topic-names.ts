/** `Topic.LEGAL_CHARS`, up to `Topic.MAX_NAME_LENGTH` times. */
const LEGAL_NAME = /^[\w.-]{1,249}$/;

/** Whether a topic can have this name (`Topic.validate`). */
export function isLegalTopicName(name: string): boolean {
  return LEGAL_NAME.test(name) && name !== '.' && name !== '..';
}
