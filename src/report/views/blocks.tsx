import { pluralize } from '../../base/text/quantities.ts';
import type { BodySection } from '../../output/report/body-sections.ts';
import { BLOCK_TITLES, type BlockLine } from '../../output/tables/block-lines.ts';
import { isBlank } from '../../wording/description.ts';
import { type LinkedText, unlinked } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { matcher } from '../search.ts';
import { HelpText, Linked } from './controls.tsx';
import { PageSection } from './subject.tsx';
import { DrawLink } from './subject-links.tsx';

type Lines = readonly BlockLine<LinkedText>[];

const ARIA_LABELS = { topics: 'Topics', configs: 'Overridden configs' } as const;
const NOUNS = { topics: 'topic', configs: 'resource' } as const;

/** The overrides that DescribeConfigs responses show, as in `summary` and `describe`. */
export function ConfigBlocks() {
  const { body, overrides } = useReport().report;
  const section = body.find(({ kind }) => kind === 'configs');
  if (section === undefined) return null;
  return (
    <section id="overrides">
      <div class="bar">
        <h2>{BLOCK_TITLES.configs}</h2>
        <span class="soft">
          <Linked text={section.note} />
        </span>
      </div>
      <Blocks section={section} search="" />
      {overrides && !isBlank(overrides) && (
        <article class="tables">
          <PageSection Heading="h3" {...overrides} />
        </article>
      )}
    </section>
  );
}

/** The blocks of a section of `summary` whose names match a search, and its remarks. */
export function Blocks({ section, search }: { readonly section: BodySection; readonly search: string }) {
  const { kind, blocks, omitted, remarks } = section;
  const matches = matcher(search);
  const found = blocks.filter((lines) => matches(namesIn(lines)));
  return (
    <>
      {blocks.length > 0 && (
        <section class="scrolled" tabIndex={0} aria-label={ARIA_LABELS[kind]}>
          <ul class={`blocks ${kind}`}>
            {found.map((lines) => (
              <li key={lines}>
                {lines.map((line) => (
                  <Line key={line} line={line} isDrawable={kind === 'topics' && line.depth === 0} />
                ))}
              </li>
            ))}
          </ul>
          {found.length === 0 && <p class="empty">No {NOUNS[kind]} in this report matches.</p>}
        </section>
      )}
      {omitted > 0 && <p class="soft">Not shown: {pluralize(omitted, `more ${NOUNS[kind]}`)}.</p>}
      {remarks.map(({ text }) => (
        <p key={text} class="soft">
          <HelpText text={text} />
        </p>
      ))}
    </>
  );
}

function namesIn(lines: Lines): string {
  return lines.map((line) => ('name' in line ? unlinked(line.name) : '')).join(' ');
}

function Line({ line, isDrawable }: { readonly line: Lines[number]; readonly isDrawable: boolean }) {
  if ('more' in line) return <p class={`depth${line.depth} soft`}>{line.more}</p>;
  const [, subject] = line.name.find((part) => typeof part !== 'string') ?? [];
  return (
    <div class="statement">
      <p class={`depth${line.depth}`}>
        {line.label && <span class="soft">{line.label} </span>}
        <Linked text={line.name} />
      </p>
      <p class="clauses">
        {line.clauses.map(({ text, isUnusual }) => (
          <span key={text} class={isUnusual ? 'notable' : undefined}>
            <Linked text={text} />{' '}
          </span>
        ))}
      </p>
      {isDrawable && subject && <DrawLink subject={subject}>Draw</DrawLink>}
    </div>
  );
}
