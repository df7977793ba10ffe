import { groupBy, type NonEmpty, unique } from '../../base/collections.ts';
import { visibleText } from '../../base/text/config-values.ts';
import { type ConfigDifference, hasNewValue } from '../../configs/recent/differences.ts';
import type { MemoryLimit } from '../../configs/recent/memory-limit.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { NO_ENTRY } from '../../protocol/decode/walk.ts';
import { ClientList, clientOf } from './client-list.ts';
import { originText } from './config-rows.ts';
import { MANY_RESOURCES, namesText } from './name-lists.ts';
import type { News } from './repeats.ts';
import { differencesSignature, hasOnlyResults } from './result-lines.ts';
import { type ExchangeView, INDENT, textLines } from './view.ts';

// A change of a broker default affects every topic, and so does a difference between the files of two brokers. A client that polls topics one
// by one sees it once per topic. This file detects such equal differences, so that only the first has a heading and a table.

/** A resource whose differences were printed under a heading. */
export interface ReferencedResource {
  readonly number: number;
  readonly resource: string;
  readonly server: string;
  readonly client: string;
  readonly differences: NonEmpty<ConfigDifference>;
  /** False for a difference between servers. */
  readonly isChange: boolean;
  /** Its exchange has other differences too, so the number alone doesn't identify it. */
  readonly isOneOfSeveral: boolean;
}

/** The resources of an exchange that have the differences of an earlier one. */
export interface SameDifferences {
  readonly resources: readonly string[];
  readonly original: ReferencedResource;
}

/** The differences that later exchanges can refer to, by their signature. */
export class ShownDifferences {
  /** A change is an event, so only the last heading counts. That two servers differ holds for the whole list. */
  readonly #changes = new Map<string, ReferencedResource>();
  readonly #disagreements = new Map<string, ReferencedResource>();
  readonly #limit: MemoryLimit;
  readonly #view: ExchangeView;

  constructor(limit: MemoryLimit, view: ExchangeView) {
    this.#limit = limit;
    this.#view = view;
  }

  forgetChanges(): void {
    this.#changes.clear();
  }

  /** Remembers the differences of an exchange that is printed with a heading. */
  add(decoded: DecodedExchange, news: News): void {
    this.forgetChanges();
    if (news.differences.length === 0) return;

    const { number, exchange } = decoded;
    const groups = groupBy(byResource(news), (differences) => signatureOf(decoded, differences));
    const ofExchange = {
      number,
      server: exchange.connection.server,
      client: clientOf(decoded, this.#view).name,
      isOneOfSeveral: groups.size > 1,
    };
    for (const [signature, [differences]] of groups) {
      const areAll = (kind: ConfigDifference['kind']) => differences.every((each) => each.kind === kind);
      const original = { ...ofExchange, resource: differences[0].resource, differences, isChange: areAll('change') };
      if (original.isChange) this.#changes.set(signature, original);
      else if (areAll('other-server') && !this.#disagreements.has(signature) && this.#limit.reserve(signature, signature.length))
        this.#disagreements.set(signature, original);
    }
  }

  /** The resources of an exchange that differ, if all do so as one earlier resource did. Null if the exchange has anything else to show. */
  sameIn(decoded: DecodedExchange, news: News): SameDifferences | null {
    const { response } = decoded;
    if (response === null || firstError(response) !== NO_ENTRY || !hasOnlyResults(decoded)) return null;
    if (news.differences.length === 0 || news.endedErrors.size + news.unconfirmed.size + news.namedKeys.size > 0) return null;

    const resources = [...byResource(news)];
    const [signature = '', ...others] = unique(resources, (differences) => signatureOf(decoded, differences));
    const original = this.#changes.get(signature) ?? this.#disagreements.get(signature);
    return original === undefined || others.length > 0 ? null : { original, resources: resources.map(([{ resource }]) => resource) };
  }
}

function byResource({ differences }: News): Iterable<NonEmpty<ConfigDifference>> {
  return groupBy(differences, ({ resource }) => resource).values();
}

function signatureOf({ cluster }: DecodedExchange, differences: readonly ConfigDifference[]): string {
  return `${cluster?.number ?? 0} ${differencesSignature(differences)}`;
}

/** `retention.ms, the source of segment.ms`. Synonyms are named only for a config that kept its value and its source. */
function changedText(differences: readonly ConfigDifference[], view: ExchangeView): string {
  const changedKeys = new Set(differences.flatMap(({ key, isSynonym }) => (isSynonym ? [] : key)));
  const others = differences.filter((each) => !hasNewValue(each) && !(each.isSynonym && changedKeys.has(each.key)));
  const texts = unique([...differences.filter(hasNewValue), ...others], differenceText);
  return texts.length > MANY_RESOURCES ? namesText(texts, view) : texts.join(', ');
}

function differenceText(difference: ConfigDifference): string {
  const synonym = difference.isSynonym ? (difference.after ?? difference.before) : null;
  if (synonym !== null) return `the overridden ${visibleText(synonym.key)} (${originText(synonym)})`;
  return hasNewValue(difference) ? visibleText(difference.key) : `the source of ${visibleText(difference.key)}`;
}

interface Occurrence {
  readonly number: number;
  /** The resource, and its server if the original has another. */
  readonly subject: string;
  readonly client: string;
}

/** The exchanges that show the differences of one earlier resource. Each with a change has a line, unless they are many. */
export class SameChangeRun {
  readonly original: ReferencedResource;
  readonly #view: ExchangeView;
  readonly #first: Occurrence[] = [];
  readonly #clients = new ClientList();
  #count = 0;
  #lastNumber = 0;

  constructor(original: ReferencedResource, view: ExchangeView) {
    this.original = original;
    this.#view = view;
  }

  add(decoded: DecodedExchange, resources: readonly string[]): void {
    const { number, exchange } = decoded;
    const { server } = exchange.connection;
    const client = clientOf(decoded, this.#view);
    const namesAll = this.#view.full || this.#view.listsAll;
    for (const resource of resources) {
      const subject = server === this.original.server ? resource : `${resource} at ${server}`;
      if (this.#count++ < MANY_RESOURCES || namesAll) this.#first.push({ number, subject, client: client.name });
    }
    this.#clients.add(client);
    this.#lastNumber = number;
  }

  /** `#170  topic clicks: max.message.bytes changed as in #169`. A client is named if the original has another. */
  lines(): string[] {
    const subjectsOf = (occurrences: readonly Occurrence[], count = occurrences.length) =>
      namesText(
        occurrences.map(({ subject }) => subject),
        this.#view,
        count,
      );

    if (this.original.isChange && this.#count <= MANY_RESOURCES) {
      const byExchange = groupBy(this.#first, ({ number }) => number);
      return [...byExchange].flatMap(([number, each]) => this.#line(`#${number}`, subjectsOf(each), each[0].client));
    }

    const firstNumber = this.#first[0]?.number;
    const numbers = firstNumber === this.#lastNumber ? `#${firstNumber}` : `#${firstNumber} to #${this.#lastNumber}`;
    return this.#line(numbers, subjectsOf(this.#first, this.#count), this.#clients.text);
  }

  #line(numbers: string, subjects: string, clients: string): string[] {
    const view = this.#view;
    const { number, resource, client, differences, isOneOfSeveral } = this.original;
    const verb = this.original.isChange ? 'changed' : 'differs between the servers';
    const reference = `as ${isOneOfSeveral ? `for ${resource} ` : ''}in #${number}`;
    const askedBy = clients === client ? '' : `; asked by ${clients}`;
    return textLines(
      `${numbers}  ${subjects}: ${changedText(differences, view)} ${verb} ${reference}${askedBy}`,
      view.theme.code,
      view,
      0,
      INDENT,
    );
  }
}
