import { FilterError } from '../../errors.ts';
import { Filter } from '../../filters/filter.ts';
import type { FilterOptions } from '../../filters/filter-options.ts';
import { GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import type { Client } from '../../request/request-info.ts';
import type { PrioritizedEntry, Priority } from '../model/memory/store-limits.ts';
import type { Model } from '../model/model.ts';
import { resourceOf } from './names.ts';

/**
 * What `describe` was asked about. Unlike a filter, it leaves out no exchange: the page of a client also needs the other members of its
 * group. It only decides whose details are collected.
 */
export class SubjectChoice {
  /** The options that name the subject; null if `describe` was given none. */
  readonly filter: Filter | null;
  readonly isClient: boolean;
  readonly #model: Model;
  readonly #isSubjectByClient = new WeakMap<Client, boolean>();

  /** Throws a {@link FilterError} if an option is invalid, or if the options name both a client and a resource. */
  constructor({ topic, group, resource, clientId, client }: FilterOptions, model: Model) {
    this.filter = Filter.of({ topic, group, resource, clientId, client });
    this.isClient = (clientId ?? client) !== undefined;
    this.#model = model;

    const hasResourceOptions = Boolean(this.filter?.topics);
    if (this.isClient && hasResourceOptions)
      throw new FilterError('describe takes one subject: a client (--client-id, --client) or a resource (--topic, --group, --resource)');
  }

  /** Whether the subject may be a resource of this type. */
  asksFor(type: number): boolean {
    return this.filter?.asksFor(type) ?? false;
  }

  hasResource(type: number, name: string): boolean {
    return this.asksFor(type) && this.filter?.resource(type, name) === true;
  }

  hasHost(host: string): boolean {
    if (!this.isClient) return false;

    // `--client` tests an address with a port, so the host gets a dummy one. Without that option, every host matches.
    const endpoint = host.includes(':') ? `[${host}]:0` : `${host}:0`;
    return this.filter?.head.client?.(endpoint) ?? true;
  }

  hasClient(client: Client): boolean {
    let isSubject = this.#isSubjectByClient.get(client);
    if (isSubject === undefined) {
      isSubject = this.hasHost(client.host) && this.#hasClientId(client.id);
      this.#isSubjectByClient.set(client, isSubject);
    }
    return isSubject;
  }

  /** Without `--client-id`, every id matches. */
  #hasClientId(id: string | null): boolean {
    return this.filter?.head.clientId?.(id) ?? true;
  }

  /** Whether a topic, given by name or id, matches as far as its name and its id are known. */
  hasTopic(nameOrId: string): boolean {
    const { topics } = this.#model;
    if (this.hasResource(TOPIC, topics.name(nameOrId)) || this.hasResource(TOPIC, nameOrId)) return true;
    const id = topics.id(nameOrId);
    return id !== null && this.hasResource(TOPIC, id);
  }

  /**
   * Whether the subject's page may need what a client did with a topic. This is asked while the capture is being read, when a topic's name
   * and id may not be linked yet. So a topic that can still turn out to be the subject counts as needed.
   */
  mayNeed(client: Client, nameOrId: string, isId = false): boolean {
    if (this.isClient) return this.hasClient(client);
    // Any topic may turn out to be read by the group.
    if (this.asksFor(GROUP) || this.hasTopic(nameOrId)) return true;
    return isId ? this.#mayMatchOnceNameIsKnown(nameOrId) : this.#mayMatchOnceIdIsKnown(nameOrId);
  }

  #mayMatchOnceNameIsKnown(topicId: string): boolean {
    const isNameUnknown = this.#model.topics.name(topicId) === topicId;
    return isNameUnknown && this.asksFor(TOPIC);
  }

  #mayMatchOnceIdIsKnown(topicName: string): boolean {
    const isSubjectGivenById = this.filter?.topics?.hasIds === true;
    return isSubjectGivenById && this.#model.topics.id(topicName) === null;
  }

  /** A full store of the model drops the entries of the subject last. */
  priorityOf(entry: PrioritizedEntry): Priority {
    return this.#isAboutSubject(entry) ? 'chosen' : 'context';
  }

  #isAboutSubject({ request, topic, group, resource }: PrioritizedEntry): boolean {
    if (this.isClient && request?.client && this.hasClient(request.client)) return true;
    if (typeof topic === 'string' && this.hasTopic(topic)) return true;
    if (typeof group === 'string' && this.hasResource(GROUP, group)) return true;
    if (!resource) return false;
    return this.hasResource(resourceOf(resource).type, resource.name);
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
