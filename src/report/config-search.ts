import type { IndexedConfig, Report } from '../output/report/report.ts';
import { isSetting, searchWords } from './search.ts';

type IndexedConfigs = Pick<Report, 'configLists' | 'resourceLists'>;

/**
 * For each of {@link Report.resourceLists}, whether its configs match a word: a part of a key, or `key=value`. If other `words` of the search
 * name some of the resources, one of those must have that value. All words are in lower case.
 */
export function searchConfigs({ configLists, resourceLists }: IndexedConfigs, word: string, words: readonly string[]): boolean[] {
  const matches = configTest(word);
  const isInConfigList = configLists.map((configs) => configs.some(matches));

  return resourceLists.map((resources) => {
    const named = isSetting(word) ? resources.filter(([name]) => words.includes(name.toLowerCase())) : [];
    const candidates = named.length > 0 ? named : resources;
    return candidates.some(([, configList]) => isInConfigList[configList]);
  });
}

/** Tests whether a row of a table has all the words of a search, either in its text or, as for an exchange, in its config. */
export function configRowMatcher(search: string): (text: string, config: IndexedConfig) => boolean {
  const words = searchWords(search).map((word) => ({ word, isInConfig: configTest(word) }));
  return (text, config) => words.every(({ word, isInConfig }) => text.toLowerCase().includes(word) || isInConfig(config));
}

function configTest(word: string): (config: IndexedConfig) => boolean {
  return isSetting(word) ? settingTest(word) : ([key]) => key.toLowerCase().includes(word);
}

/**
 * Key and value must match in full, or else `retention.ms=86400000` would find the default of `delete.retention.ms` in every response.
 * One item of a list is enough, and `key=` matches any value.
 */
function settingTest(setting: string): (config: IndexedConfig) => boolean {
  const separator = setting.indexOf('=');
  const wantedKey = setting.slice(0, separator);
  // The report prints a list in brackets.
  const wantedValue = setting.slice(separator + 1).replace(/^\[(.*)\]$/, '$1');

  return ([key, value]) => {
    if (value === undefined || key.toLowerCase() !== wantedKey) return false;
    return wantedValue === '' || `,${value.toLowerCase()},`.includes(`,${wantedValue},`);
  };
}
