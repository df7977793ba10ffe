import { visibleText } from '../../base/text/config-values.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { countText, pluralize } from '../../base/text/quantities.ts';
import { utf8Text } from '../../base/wire/text.ts';
import type { ShownEdit } from '../../configs/recent/shown-config.ts';
import { hostOf } from '../../contract/address.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { ANONYMOUS } from '../../pipeline/kafka/exchange.ts';
import { ALTER_CONFIGS, CREATE_TOPICS } from '../../protocol/schema/api-keys.ts';
import { isGenericId } from '../../wording/service-name.ts';
import { clockTime } from '../time.ts';
import { clientIdText } from '../tree/headline.ts';
import { settingText } from './config-rows.ts';
import { MANY_RESOURCES, namesText } from './name-lists.ts';
import type { ResourceWrite, WriteError } from './resource-writes.ts';
import { type ExchangeView, fits, INDENT, textLines } from './view.ts';

/** The values of a write that are printed without `--full`. */
const LISTED_EDITS = 12;
/** With `--full` all resources are named, so a line ends after this many. */
const MAX_NAMES = 10_000;
/** The characters of an error message that are printed without `--full`. */
const MAX_MESSAGE_LENGTH = 500;

/** How the client of a write is printed. */
export interface Writer {
  readonly name: string;
  /** Printed if the line has room. Empty if it is unknown, or if `name` has it because the client id is generic. */
  readonly host: string;
}

export function writerOf({ exchange: { clientId, connection }, cluster }: DecodedExchange, { full }: ExchangeView): Writer {
  const { client, proxiedFor = client, principal = null, server } = connection;
  const host = hostOf(proxiedFor);
  const needsHost = isGenericId(clientId?.length ? utf8Text(clientId) : null);
  const parts = [
    clientId?.length ? clientIdText(clientId, full) : 'a client without an id',
    needsHost && host && `at ${host}`,
    principal !== null && principal !== ANONYMOUS && `(${principal})`,
    cluster?.number && `via ${server}`,
  ];
  return { name: parts.flatMap((part) => (part ? nonBreaking(part) : [])).join(' '), host: needsHost ? '' : host };
}

/**
 * Writes of one client that are printed as one line: either those that give the same values to several resources, or those that repeat
 * earlier writes. All were accepted, or all got the same error.
 */
export class WriteRun {
  readonly #view: ExchangeView;
  readonly #writer: Writer;
  readonly #apiKey: number;
  readonly #first: ResourceWrite;
  /** The values and the error message of repeats were printed before. */
  readonly #isRepeat: boolean;
  readonly #titles = new Set<string>();
  #count = 0;
  #firstTime = '';
  #lastTime = '';

  constructor(decoded: DecodedExchange, write: ResourceWrite, kind: 'new' | 'repeat', view: ExchangeView) {
    this.#view = view;
    this.#writer = writerOf(decoded, view);
    this.#apiKey = decoded.exchange.apiKey;
    this.#first = write;
    this.#isRepeat = kind === 'repeat';
  }

  /** Whether a new write belongs in this line. */
  accepts(decoded: DecodedExchange, write: ResourceWrite): boolean {
    if (this.#count >= MAX_NAMES || this.#titles.has(write.title) || decoded.exchange.apiKey !== this.#apiKey) return false;
    const isAlike = JSON.stringify([writerOf(decoded, this.#view), write.edits]) === JSON.stringify([this.#writer, this.#first.edits]);
    return isAlike && haveSameResult(this.#first, write);
  }

  add({ exchange, start }: DecodedExchange, { title }: ResourceWrite): void {
    this.#lastTime = clockTime(this.#view.times ?? 'utc', exchange.request.first, start) ?? 'time unknown';
    if (this.#count++ === 0) this.#firstTime = this.#lastTime;
    if (this.#titles.size <= MANY_RESOURCES || (this.#view.full && !this.#isRepeat)) this.#titles.add(title);
  }

  /** `12:26:13  "terraform" altered topic orders: retention.ms=3600000 (1 hour); from 10.0.0.8` */
  lines(): string[] {
    const view = this.#view;
    const { name, host } = this.#writer;
    const time = this.#firstTime === this.#lastTime ? this.#firstTime : `${this.#firstTime} to ${this.#lastTime}`;
    const text = `${time}  ${name} ${this.#actionText()}`;
    const withHost = `${text}; ${nonBreaking(`from ${host}`)}`;
    const showsHost = host !== '' && (view.full || fits(withHost, view) || !fits(text, view));
    const lines = textLines(showsHost ? withHost : text, this.#isRepeat ? view.theme.about : view.theme.code, view, 0, INDENT);
    const { error } = this.#first;
    return error === null ? lines : [...lines, ...textLines(this.#errorText(error), view.theme.bad, view, INDENT)];
  }

  #actionText(): string {
    const titles = [...this.#titles];
    const { edits, error } = this.#first;
    if (this.#isRepeat) {
      const resources = titles.length > MANY_RESOURCES ? `more than ${MANY_RESOURCES} resources` : namesText(titles, this.#view);
      const times = this.#count > 1 ? `, ${pluralize(this.#count, 'time')}` : '';
      return `${error === null ? 'wrote' : 'tried'} the same values again${times}: ${resources}`;
    }
    const { done, tried } = verbsOf(this.#apiKey);
    return `${error === null ? done : tried} ${namesText(titles, this.#view, this.#count)}: ${editsText(edits, this.#view)}`;
  }

  #errorText({ kind, name, message }: WriteError): string {
    const result = {
      refused: `refused with ${name}`,
      timeout: `${name}, so the write may or may not have been applied`,
      validation: `only a validation, which failed with ${name}`,
    }[kind];
    if (message === null || this.#isRepeat) return result;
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
  if (apiKey === ALTER_CONFIGS) return { done: 'replaced all configs of', tried: 'tried to replace all configs of' };
  return { done: 'altered', tried: 'tried to alter' };
}

/** `retention.ms=3600000 (1 hour), delete segment.ms`. In a list that is shortened, deletions come last. */
function editsText(edits: readonly ShownEdit[], { full }: ExchangeView): string {
  const isDeletion = ({ operation }: ShownEdit) => Number(operation === 'delete');
  const isWhole = full || edits.length <= LISTED_EDITS;
  const listed = isWhole ? edits : [...edits].sort((one, other) => isDeletion(one) - isDeletion(other)).slice(0, LISTED_EDITS);
  const texts = listed.map((edit) => {
    const text = isDeletion(edit) ? visibleText(edit.key) : settingText(edit, full);
    return edit.operation === 'set' ? text : `${edit.operation} ${text}`;
  });
  return (texts.join(', ') || 'no configs') + (isWhole ? '' : ` and ${countText(edits.length - listed.length)} more (--full shows all)`);
}
