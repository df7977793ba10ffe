import { FilterError } from '../../errors.ts';
import { Filter } from '../../filters/filter.ts';
import type { FilterOptions } from '../../filters/filter-options.ts';
import { BROKER, GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { PrioritizedEntry, Priority } from '../model/bounded.ts';
import type { Model } from '../model/model.ts';
import { resourceOf } from './names.ts';

/**
 * What `describe` was asked about. Unlike a filter, it leaves out no exchange: the page of a client also needs the other members of its
 * group. It only decides whose details are collected.
 */
export class SubjectChoice {
  /** The options that name the subject; null for the index. */
  readonly filter: Filter | null;
  readonly isClient: boolean;
  readonly #model: Model;
  readonly #verdicts = new WeakMap<Client, boolean>();

  /** Throws a {@link FilterError} if an option is invalid, or if the options name both a client and a resource. */
  constructor({ topic, group, resource, clientId, client }: FilterOptions, model: Model) {
    this.filter = Filter.of({ topic, group, resource, clientId, client });
    this.isClient = (clientId ?? client) !== undefined;
    this.#model = model;
    if (this.isClient && this.filter?.topics)
      throw new FilterError('describe takes one subject: a client (--client-id, --client) or a resource (--topic, --group, --resource)');
  }

  asksFor(type: number): boolean {
    return this.filter?.asksFor(type) ?? false;
  }

  hasResource(type: number, name: string): boolean {
    return this.asksFor(type) && this.filter?.resource(type, name) === true;
  }

  hasHost(host: string): boolean {
    return this.isClient && this.filter?.head.client?.(`${host.includes(':') ? `[${host}]` : host}:0`) !== false;
  }

  hasClient(client: Client): boolean {
    let verdict = this.#verdicts.get(client);
    if (verdict === undefined) {
      verdict = this.hasHost(client.host) && this.filter?.head.clientId?.(client.id) !== false;
      this.#verdicts.set(client, verdict);
    }
    return verdict;
  }

  /** Whether a topic, given by name or id, matches as far as its name and its id are known. */
  hasTopic(nameOrId: string): boolean {
    const { topics } = this.#model;
    if (this.hasResource(TOPIC, topics.name(nameOrId)) || this.hasResource(TOPIC, nameOrId)) return true;
    const id = topics.id(nameOrId);
    return id !== null && this.hasResource(TOPIC, id);
  }

  /** Whether a page may need what a client did with a topic. Its other name or id, and the topics of a group, may appear later. */
  mayNeed(client: Client, nameOrId: string, isId = false): boolean {
    if (this.isClient) return this.hasClient(client);
    if (this.asksFor(GROUP) || this.hasTopic(nameOrId)) return true;
    const { topics } = this.#model;
    if (isId) return this.asksFor(TOPIC) && topics.name(nameOrId) === nameOrId;
    return this.filter?.topics?.hasIds === true && topics.id(nameOrId) === null;
  }

  /** A full store of the model drops the entries of the subject last. */
  priorityOf({ request, topic, group, resource }: PrioritizedEntry): Priority {
    const { type = BROKER, name = null } = resource ? resourceOf(resource) : {};
    const isChosen =
      (this.isClient && request !== undefined && 'client' in request && this.hasClient((request as RequestInfo).client)) ||
      (typeof topic === 'string' && this.hasTopic(topic)) ||
      (typeof group === 'string' && this.hasResource(GROUP, group)) ||
      (name !== null && this.hasResource(type, name));
    return isChosen ? 'chosen' : 'context';
  }
}

/** The choice of the HTML report, which may need the details of any subject. */
export class EverySubject extends SubjectChoice {
  constructor(model: Model) {
    super({}, model);
  }

  override asksFor = () => true;
  override hasResource = () => true;
  override hasTopic = () => true;
  override hasClient = () => true;
}
