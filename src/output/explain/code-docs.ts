import { groupBy } from '../../base/collections.ts';
import { apiNames } from '../../protocol/schema/api-keys.ts';
import { apiNameOf, codeName } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { type ErrorFacts, errorFacts } from '../../protocol/schema/error-table.ts';
import { requiredAcl } from '../../protocol/schema/required-acls.ts';
import { asMessage, literal, type Message, message, messageText } from '../../wording/message.ts';
import { paint, type Theme } from '../theme.ts';
import { wrapAdvice } from '../wrap-advice.ts';

const ANY_API = -1;
/** Text is wrapped at this width even on a wider terminal, because longer lines are hard to read. */
export const MAX_COLUMNS = 100;

/** What `explain` and the manual say about a finding, a diagnostic or a Kafka error, in whole sentences. */
export interface CodeDocs {
  readonly what: string;
  readonly causes?: readonly string[];
  /** When it is harmless; null if it never is. */
  readonly routineWhen: string | null;
  readonly action: string | Message;
  /** Further paragraphs, by heading. */
  readonly more?: Readonly<Record<string, readonly (string | Message)[]>>;
}

/** The text that `explain CODE` prints. */
export function codePage(title: string, docs: CodeDocs, width: number | null, theme: Theme): string {
  const sections = {
    'What it means': [docs.what],
    'Possible causes': docs.causes ?? [],
    'When it is routine': [docs.routineWhen ?? 'Never.'],
    'What to do': [docs.action],
    ...docs.more,
  };
  return sectionsPage(title, sections, width, theme);
}

/** Formats a title and its sections. A section without paragraphs is left out. */
export function sectionsPage(title: string, sections: NonNullable<CodeDocs['more']>, width: number | null, theme: Theme): string {
  const columns = width === null ? Number.POSITIVE_INFINITY : Math.min(width, MAX_COLUMNS) - 4;
  const texts = Object.entries(sections)
    .filter(([, paragraphs]) => paragraphs.length > 0)
    .map(([heading, paragraphs]) =>
      [
        paint(theme.type, heading),
        ...paragraphs.map((text) => wrapAdvice(asMessage(text), columns).join(paragraphs.length > 1 ? '\n    ' : '\n  ')),
      ].join('\n  '),
    );
  return `${[paint(theme.heading, title), ...texts].join('\n\n')}\n`;
}

/** Explains a Kafka error, including the APIs in which it has a special meaning and the missing ACLs that cause it. */
export function errorDocs(code: number): CodeDocs {
  const general = errorFacts(ANY_API, code);
  const apiKeys = [...apiNames.keys()];
  const exceptions = byText(apiKeys.map((key) => [apiNameOf(key), exceptionText(errorFacts(key, code), general)]));
  const acls = byText(
    apiKeys.flatMap((key) => {
      const name = apiNameOf(key);
      const usual = aclText(key, code);
      const special = (['follower', 'auto-create', 'operator'] as const).map(
        (when) => [`${name} (${when})`, aclText(key, code, when)] as const,
      );
      return [[name, usual], ...special.filter(([, text]) => text !== usual)];
    }),
  );
  const isEverRoutine = apiKeys.some((key) => errorFacts(key, code).kind !== 'failure');
  return {
    what: sentence(general.meaning),
    routineWhen: general.routineWhen ?? (isEverRoutine ? 'Only in particular APIs.' : null),
    action: general.action,
    more: {
      'In particular APIs': exceptions.map(([text, apis]) => message`${apis}: ${text}`),
      'Required ACL': acls.map(([text, apis]) => message`${text}: ${apis}.`),
    },
  };
}

/** The title for an error, such as `NOT_COORDINATOR: Kafka error 16`. */
export function errorTitle(code: number): string {
  return `${codeName(errorNames, code)}: Kafka error ${code}`;
}

function exceptionText({ meaning, routineWhen, action, kind }: ErrorFacts, general: ErrorFacts): Message | null {
  if (meaning === general.meaning) return null;
  if (routineWhen === null && general.routineWhen !== null) return [`${meaning}. It is never routine. `, ...asMessage(action)];

  const routine = routineWhen === null || routineWhen === general.routineWhen ? '' : ` Routine: ${routineWhen}`;
  const hasOwnAction = kind !== 'success' && action !== general.action;
  return [`${meaning}.${routine}`, ...(hasOwnAction ? [' ', ...asMessage(action)] : [])];
}

function aclText(...request: Parameters<typeof requiredAcl>): string | null {
  const acl = requiredAcl(...request);
  return acl && `${acl.operation} on ${acl.resourceType}`;
}

/** Groups APIs that have the same text: returns each text once, with the names of its APIs. */
function byText(entries: readonly (readonly [api: string, text: string | Message | null])[]): [text: Message, apis: Message][] {
  const withText = entries.flatMap(([api, text]) => (text === null ? [] : { api, text: asMessage(text) }));
  const groups = groupBy(withText, ({ text }) => messageText(text));
  return Array.from(groups.values(), (group) => [group[0].text, literal(group.map(({ api }) => api).join(', '))]);
}

/** Turns a clause into a sentence. A config key at its start is not capitalised. */
function sentence(clause: string): string {
  return `${clause.replace(/^(?!acks |\w+\.\w)./, (letter) => letter.toUpperCase())}.`;
}
