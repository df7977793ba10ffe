// Finds a secret inside a longer text by what precedes it. Where it ends can't be told, since it may contain any separator or quotation
// mark. Each search takes linear time, because a capture may be crafted.

import { isNonSecretOtherConfig } from './broker-configs.ts';
import { isSecretConfig, isSecretKey } from './secret-keys.ts';

/** Each sign of a secret contains one of these characters. */
export const SECRET_SEPARATORS = '=: ';

const BEFORE_SECRET = new RegExp(
  [
    // The control flag before the options of a JAAS login module. Any option may be a password, as `user_alice` of PlainLoginModule is.
    String.raw`\s(?:required|requisite|sufficient|optional)\s+(?=[\w.-]+\s*=)`,
    // The first line of a private key in PEM format (RFC 7468, sections 10 and 11).
    '-----BEGIN [A-Z ]{0,16}PRIVATE KEY-----',
    // The user name of a URL that has a password (RFC 3986, section 3.2.1).
    String.raw`://[^\s:/@]*:(?=[^\s/@]+@)`,
  ].join('|'),
  'i',
);
/** A name, and `=` or the `":` of JSON if that follows. A bare colon doesn't count, since a listener may be named `TOKEN`. */
const NAME_AND_ASSIGNMENT = /([\w.-]+)(\s*=|"\s*:)?/g;
/** The start of a line of a properties file (`java.util.Properties.load`). */
const KEY_AND_SEPARATOR = /^ *([\w.-]+)[=: ]/;
const CAMEL_CASE_BOUNDARY = /(?<=[a-z])(?=[A-Z])/g;

/** Whether the text has the options of a JAAS config, a private key, or a URL with a password. */
export function containsCredentials(text: string): boolean {
  return BEFORE_SECRET.test(text);
}

/** The offset at which the first secret in a text begins, as after `password=`; null if there is no sign of one. */
export function secretStartIn(text: string): number | null {
  const sign = BEFORE_SECRET.exec(text);
  const end = sign === null ? null : sign.index + sign[0].length;

  for (const { 0: whole, 1: name = '', 2: assignment, index } of text.slice(0, end ?? text.length).matchAll(NAME_AND_ASSIGNMENT))
    if (assignment !== undefined && isSecretKey(name.replace(CAMEL_CASE_BOUNDARY, '.'))) return index + whole.length;
  return end;
}

/** Like {@link secretStartIn}, for a config key of this type of resource. In `KEY=VALUE`, the value is as secret as it would be under KEY. */
export function secretStartInKey(resourceType: number, text: string): number | null {
  const [keyAndSeparator, key] = KEY_AND_SEPARATOR.exec(text) ?? [];
  const hasSecretValue = key !== undefined && isSecretConfig(resourceType, key) && !isNonSecretOtherConfig(key);
  return hasSecretValue ? (keyAndSeparator as string).length : secretStartIn(text);
}
