import type { Plugin } from 'rolldown';
import { Visitor } from 'rolldown/utils';

const RULE_TEXTS = new Set(['title', 'what', 'causes', 'routineWhen']);
/** For each kind of error in error-table.ts, the number of text arguments between its meaning and its config keys. */
const ERROR_TEXTS = new Map(Object.entries({ success: 1, retriable: 2, failure: 1 }));

/**
 * Empties the texts that only `explain` prints, since a bundler can't drop unused members. The page still shows a rule's `action` and an
 * error's `meaning`. test/page/page.slow.test.ts checks that the page's reports match those of the command.
 */
export const withoutManual: Plugin = {
  name: 'without-manual',
  transform: {
    filter: { id: /\/src\/(analysis\/rules\/|protocol\/schema\/error-table)/ },
    handler(code, id) {
      const texts: { readonly start: number; readonly end: number }[] = [];
      new Visitor({
        Property({ key, value }) {
          if (nameOf(key) !== 'docs' || value.type !== 'ObjectExpression') return;
          for (const member of value.properties)
            if (member.type === 'Property' && RULE_TEXTS.has(nameOf(member.key))) texts.push(member.value);
        },
        CallExpression(call) {
          if (id.endsWith('error-table.ts')) texts.push(...call.arguments.slice(1, 1 + (ERROR_TEXTS.get(nameOf(call.callee)) ?? 0)));
        },
      }).visit(this.parse(code, { lang: 'ts' }));
      return texts.reduceRight((rest, { start, end }) => `${rest.slice(0, start)}''${rest.slice(end)}`, code);
    },
  },
};

function nameOf(node: object): string {
  return 'name' in node ? String(node.name) : '';
}
