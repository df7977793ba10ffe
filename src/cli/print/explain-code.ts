import { rules } from '../../analysis/rules/index.ts';
import { type DiagnosticCode, diagnosticCodes } from '../../diagnostics.ts';
import { type CodeDocs, codePage, errorDocs, errorTitle } from '../../output/explain/code-docs.ts';
import { configPage } from '../../output/explain/config-docs.ts';
import { diagnosticDocs } from '../../output/explain/diagnostic-docs.ts';
import { quotaPage } from '../../output/explain/quota-docs.ts';
import type { Theme } from '../../output/theme.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { errorCodeNamed } from '../../protocol/schema/error-names.ts';

/**
 * The explanation of a finding, diagnostic, Kafka error, quota or config key; null for other names. A code may name both a finding and a
 * diagnostic.
 */
export function explainCode(name: string, width: number | null, theme: Theme): string | null {
  const pages = Array.from(explanations(name.toLowerCase()), ([title, docs]) => codePage(title, docs, width, theme));
  if (pages.length > 0) return pages.join('\n');
  return quotaPage(name, width, theme) ?? configPage(name, width, theme);
}

function* explanations(name: string): Generator<[title: string, docs: CodeDocs]> {
  const rule = rules.find(({ code }) => code === name);
  if (rule !== undefined) {
    const causes = rule.causedBy?.join(', ');
    yield [
      `${name}: ${rule.docs.title} (a finding of summary)`,
      { ...rule.docs, more: { 'Findings that can explain it': causes ? [causes] : [] } },
    ];
  }

  if (isDiagnostic(name)) yield [`${name}: a diagnostic (${diagnosticCodes[name].severity})`, diagnosticDocs[name]];

  const code = /^error:-?\d+$/.test(name) ? Number(name.slice('error:'.length)) : errorCodeNamed(name);
  if (code !== null && errorNames.has(code)) yield [errorTitle(code), errorDocs(code)];
}

function isDiagnostic(name: string): name is DiagnosticCode {
  return Object.hasOwn(diagnosticCodes, name);
}
