import { visibleText } from '../../base/text/config-values.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { countText, pluralize } from '../../base/text/quantities.ts';
import type { ShownEdit } from '../../configs/recent/shown-config.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { ALTER_CONFIGS, CREATE_TOPICS, DELETE_TOPICS } from '../../protocol/schema/api-keys.ts';
import { clockTime } from '../time.ts';
import { clientOf, type NamedClient } from './client-list.ts';
import { settingText } from './config-rows.ts';
import { MANY_RESOURCES, namesText } from './name-lists.ts';
import type { ResourceWrite, WriteError } from './resource-writes.ts';
import { type ExchangeView, INDENT, STEP, textLines } from './view.ts';

/** The values of a write that are printed without `--full`. */
const LISTED_EDITS = 12;
/** With `--full` all resources are named, so a line ends after this many. */
const MAX_NAMES = 10_000;
/** The characters of an error message that are printed without `--full`. */
const MAX_MESSAGE_LENGTH = 500;

/** The client of a write. If the capture has several clusters, the name says which of the further ones it wrote to. */
export function writerOf(decoded: DecodedExchange, view: ExchangeView): NamedClient {
  const client = clientOf(decoded, view);
  if (!decoded.cluster?.number) return client;
  return { ...client, name: `${client.name} ${nonBreaking(`via ${decoded.exchange.connection.server}`)}` };
}

/** A new write has the keys that it is known to change, which a shortened list of its values begins with. */
export type WriteKind = { readonly isRepeat: true } | { readonly isRepeat: false; readonly changedKeys: ReadonlySet<string> };

/**
 * Writes of one client that are printed as one line: either those that give the same values to several resources, or those that repeat
 * earlier writes. All were accepted, or all got the same error.
 */
export class WriteRun {
  readonly #view: ExchangeView;
  readonly #writer: NamedClient;
  readonly #apiKey: number;
  readonly #first: ResourceWrite;
  /** The values and the error message of repeats were printed before. */
  readonly #kind: WriteKind;
  readonly #titles = new Set<string>();
  #count = 0;
  #firstTime = '';
  #lastTime = '';

  constructor(decoded: DecodedExchange, write: ResourceWrite, kind: WriteKind, view: ExchangeView) {
    this.#view = view;
    this.#writer = writerOf(decoded, view);
    this.#apiKey = decoded.exchange.apiKey;
    this.#first = write;
    this.#kind = kind;
  }

  /** Whether a new write belongs in this line. */
  accepts(decoded: DecodedExchange, write: ResourceWrite): boolean {
    if (this.#count >= MAX_NAMES || this.#titles.has(write.title) || decoded.exchange.apiKey !== this.#apiKey) return false;
    const likeness = (writer: NamedClient, { edits, isCutShort }: ResourceWrite) => JSON.stringify([writer, edits, isCutShort]);
    return likeness(writerOf(decoded, this.#view), write) === likeness(this.#writer, this.#first) && haveSameResult(this.#first, write);
  }

  add({ exchange, start }: DecodedExchange, { title }: ResourceWrite): void {
    this.#lastTime = clockTime(this.#view.times ?? 'utc', exchange.first, start) ?? 'time unknown';
    if (this.#count++ === 0) this.#firstTime = this.#lastTime;
    if (this.#titles.size <= MANY_RESOURCES || (this.#view.full && !this.#kind.isRepeat)) this.#titles.add(title);
  }

  /** `12:26:13  "terraform" altered topic orders: retention.ms=3600000 (1 hour); from 10.0.0.8` */
  lines(): string[] {
    const view = this.#view;
    const { name, host } = this.#writer;
    const time = this.#firstTime === this.#lastTime ? this.#firstTime : `${this.#firstTime} to ${this.#lastTime}`;
    const from = host === null ? '' : `; ${nonBreaking(`from ${host}`)}`;
    const lines = textLines(
      `${time}  ${name} ${this.#actionText()}${from}`,
      this.#kind.isRepeat ? view.theme.about : view.theme.code,
      view,
      0,
      INDENT,
    );
    const { error } = this.#first;
    if (error === null) return lines;

    const notes = (error.notes ?? []).flatMap((note) => textLines(note, view.theme.name, view, INDENT + STEP));
    return [...lines, ...textLines(this.#errorText(error), view.theme.bad, view, INDENT), ...notes];
  }

  #actionText(): string {
    if (this.#kind.isRepeat) return this.#repeatText();

    const { done, tried } = verbsOf(this.#apiKey);
    const action = `${this.#first.error === null ? done : tried} ${namesText([...this.#titles], this.#view, this.#count)}`;
    return this.#apiKey === DELETE_TOPICS ? action : `${action}: ${editsText(this.#first, this.#kind.changedKeys, this.#view)}`;
  }

  #repeatText(): string {
    const titles = [...this.#titles];
    const resources = titles.length > MANY_RESOURCES ? `more than ${MANY_RESOURCES} resources` : namesText(titles, this.#view);
    const times = this.#count > 1 ? `, ${pluralize(this.#count, 'time')}` : '';
    if (this.#apiKey === DELETE_TOPICS) return `tried the same deletion again${times}: ${resources}`;
    return `${this.#first.error === null ? 'wrote' : 'tried'} the same values again${times}: ${resources}`;
  }

  #errorText({ kind, name, message }: WriteError): string {
    const result = {
      refused: `refused with ${name}`,
      uncertain: `${name}, so the write may or may not have been applied`,
      validation: `only a validation, which failed with ${name}`,
    }[kind];
    if (message === null || this.#kind.isRepeat) return result;
    const isExample = this.#count > 1 && message.includes(this.#first.name);
    const isWhole = this.#view.full || message.length <= MAX_MESSAGE_LENGTH;
    const shown = isWhole ? message : `${message.slice(0, MAX_MESSAGE_LENGTH)}… (--full shows all)`;
    return `${result}${isExample ? ', for example' : ''}: ${shown}`;
  }
}

/** The error messages of two writes may differ in the name of the resource. */
function haveSameResult(one: ResourceWrite, other: ResourceWrite): boolean {
  if (one.error?.kind !== other.error?.kind || one.error?.name !== other.error?.name) return false;
  const withoutName = ({ error, name }: ResourceWrite) => error?.message?.replaceAll(name, '');
  return one.error?.message === other.error?.message || withoutName(one) === withoutName(other);
}

function verbsOf(apiKey: number): { done: string; tried: string } {
  if (apiKey === CREATE_TOPICS) return { done: 'created', tried: 'tried to create' };
  if (apiKey === DELETE_TOPICS) return { done: 'deleted', tried: 'tried to delete' };
  if (apiKey === ALTER_CONFIGS) return { done: 'replaced all configs of', tried: 'tried to replace all configs of' };
  return { done: 'altered', tried: 'tried to alter' };
}

/** `retention.ms=3600000 (1 hour), delete segment.ms`. A list that is shortened begins with `changedKeys`, and has other deletions last. */
function editsText({ edits, isCutShort }: ResourceWrite, changedKeys: ReadonlySet<string>, { full }: ExchangeView): string {
  if (edits.length === 0) return isCutShort ? 'its values could not be read' : 'no configs';

  const rank = ({ key, operation }: ShownEdit) => (changedKeys.has(key) ? -1 : Number(operation === 'delete'));
  const listsAll = full || edits.length <= LISTED_EDITS;
  const listed = listsAll ? edits : edits.toSorted((one, other) => rank(one) - rank(other)).slice(0, LISTED_EDITS);
  const texts = listed.map((edit) => {
    const text = edit.operation === 'delete' ? visibleText(edit.key) : settingText(edit, full);
    return edit.operation === 'set' ? text : `${edit.operation} ${text}`;
  });

  const more = listsAll ? '' : ` and ${countText(edits.length - listed.length)} more (--full shows all)`;
  return `${texts.join(', ')}${more}${isCutShort ? ' (the rest of the request could not be read)' : ''}`;
}
