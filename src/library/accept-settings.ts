import { emitWarning } from '../base/platform/node.ts';
import { FILTER_NAMES } from '../base/text/filter-words.ts';
import { nearest } from '../base/text/nearest.ts';
import { Pseudonyms } from '../redact/pseudonyms.ts';
import { Redactor } from '../redact/redactor.ts';
import type { ReadSettings } from './settings.ts';

const KNOWN: readonly (keyof ReadSettings)[] = [
  ...(['filter', 'redact', 'showSecrets', 'maxFrameBytes', 'keyLogs'] as const),
  ...(['signal', 'onDiagnostic', 'onProgress', 'onSummary'] as const),
];

/** Warns about settings that will have no effect, and creates the redactor. `own` lists the additional settings of the calling function. */
export function acceptSettings(settings: ReadSettings, own: readonly string[] = []): { readonly redactor: Redactor | null } {
  const { filter = {}, redact = false } = settings;
  const known = [...KNOWN, ...own, ...FILTER_NAMES.map((name) => `filter.${name}`)];
  const given = [...Object.entries(settings), ...Object.entries(filter).map(([name, value]) => [`filter.${name}`, value] as const)];
  for (const [name, value] of given) {
    if (redact !== false && /^show(Secrets|Records)$/.test(name) && value) warn(`${name} has no effect beside redact`);
    if (value === undefined || known.includes(name)) continue;
    const near = nearest(name.replace('filter.', ''), [...KNOWN, ...own, ...FILTER_NAMES]);
    const meant = near !== null && FILTER_NAMES.includes(near) ? `filter.${near}` : near;
    warn(`the setting ${name} is unknown, and ignored${meant === null ? '' : `; did you mean ${meant}?`}`);
  }
  return { redactor: redact === false || redact === null ? null : new Redactor(new Pseudonyms(typeof redact === 'string' ? redact : '')) };
}

function warn(text: string): void {
  emitWarning(`kafka-dissect: ${text}`, 'KAFKA_DISSECT_IGNORED_SETTING');
}
