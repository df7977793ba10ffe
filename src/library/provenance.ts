import { type CaptureInput, inputName, inputSize } from '../base/platform/open-source.ts';
import { packageVersion } from '../base/platform/version.ts';
import { filterWords, withOptions, withPlaceholders } from '../base/text/filter-words.ts';
import { withoutFolders } from '../contract/capture-name.ts';
import type { Provenance } from '../contract/provenance.ts';
import type { FilterOptions } from '../filters/filter-options.ts';
import { apiNames } from '../protocol/schema/api-keys.ts';

/** The user's options that select exchanges. */
export interface Selection {
  readonly filter?: FilterOptions;
  readonly apis?: ReadonlySet<number> | readonly (string | number)[] | 'all' | undefined;
  readonly count?: number | undefined;
}

const PLAIN_WORD = /^[\w@+=:,./-]+$/;

export function provenanceOf(captures: readonly CaptureInput[], selection: Selection, isRedacted: boolean): Provenance {
  const files = captures.map((capture) => ({
    name: isRedacted ? withoutFolders(inputName(capture)) : inputName(capture),
    bytes: inputSize(capture),
  }));
  return { version: packageVersion(), files, filter: selectionText(selection, isRedacted) || null };
}

/** Values are quoted as in JSON. The quoting of suggested commands depends on the platform, and drops values that are unsafe in a shell. */
function selectionText({ filter = {}, apis, count }: Selection, isRedacted: boolean): string {
  const hasTime = (filter.since ?? filter.until) !== undefined;
  const options = filterWords({ ...filter, localTime: hasTime && filter.localTime });
  if (apis !== undefined) options.push(['--api', apis === 'all' ? apis : [...apis].map((api) => apiNames.get(Number(api)) ?? api).join()]);
  if (count !== undefined) options.push(['--count', String(count)]);
  const words = withOptions([], isRedacted ? withPlaceholders(options) : options);
  return words.map((word) => (PLAIN_WORD.test(word) ? word : JSON.stringify(word))).join(' ');
}
