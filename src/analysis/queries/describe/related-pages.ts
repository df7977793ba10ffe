import type { Section } from '../../../contract/description.ts';
import { exactPattern } from '../../../contract/exact-pattern.ts';
import type { Message } from '../../../contract/message.ts';

/** The options of `describe` for the subjects that a page's abnormal rows name, apart from those in its title. */
export function abnormalSubjects(title: Message, sections: readonly Section[]): string[][] {
  const own = new Set(optionsFor(title).map(String));
  const cells = sections.flatMap(({ rows = [] }) => rows.flatMap(({ isAbnormal, cells }) => (isAbnormal ? cells : [])));
  return cells.flatMap(optionsFor).filter((options) => !own.has(String(options)));
}

function optionsFor(text: Message): string[][] {
  return text.flatMap((part) => {
    if (typeof part === 'string') return [];
    if (part.kind === 'broker') return [['--resource', `broker:${part.name}`]];
    if (part.kind === 'client') return part.isPattern ? [] : [['--client-id', exactPattern(part.value)]];
    return part.kind === 'topic' || part.kind === 'group' ? [[`--${part.kind}`, exactPattern(part.value)]] : [];
  });
}
