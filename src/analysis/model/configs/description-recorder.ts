import { type ConfigResource, MAX_SEARCHED_ITEMS, type ResourceDescription } from '../../../configs/messages/facts.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { isAfter, isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { Brokers } from '../brokers/brokers.ts';
import { textLength } from '../memory/bounded.ts';
import { appended, type ConfigMemory, DESCRIPTION_POOL } from './config-memory.ts';
import { type ConfigResources, closeDescriptions } from './config-resources.ts';
import { BYTES } from './config-sizes.ts';
import { contradicts, type DescribeResult, isSameResult } from './describe-results.ts';
import type { WrittenValues } from './written-values.ts';

/** How many earlier descriptions of a resource are searched for one that a new result repeats. The limit only bounds the work. */
const SEARCHED_DESCRIPTIONS = 4 * MAX_SEARCHED_ITEMS;

/** Returns false to keep a result apart from an identical earlier one, as when only one of them lies in the user's time window. */
export type MergeTest = (earlierResponseAt: PacketPosition) => boolean;

/** Stores successful DescribeConfigs results. A description is one result together with its identical repetitions. */
export class DescriptionRecorder {
  readonly #resources: ConfigResources;
  readonly #memory: ConfigMemory;
  readonly #brokers: Brokers;
  readonly #written: WrittenValues;

  constructor(resources: ConfigResources, memory: ConfigMemory, brokers: Brokers, written: WrittenValues) {
    this.#resources = resources;
    this.#memory = memory;
    this.#brokers = brokers;
    this.#written = written;
  }

  record(resourceId: Resource, described: DescribeResult, request: RequestInfo, mayMergeWith: MergeTest): void {
    const resource = this.#resources.ensureForNewFact(resourceId, DESCRIPTION_POOL);
    if (resource === null) return;

    const result = { ...described, configs: this.#written.confirmIn(resource, described.configs, request) };
    const candidates = this.#mergeCandidates(resource, request.server);
    const repeated = candidates.find((description) => isSameResult(description, result) && mayMergeWith(description.last));
    if (repeated !== undefined) {
      this.#countRepetition(repeated, request);
      return;
    }

    const contradicted = candidates.filter((description) => contradicts(result, description));
    const outdated = outdatedDescription(resource, result, request, contradicted);
    if (outdated !== undefined) {
      this.#countRepetition(outdated, { ...request, answeredAt: outdated.last });
      return;
    }

    // The configs may have changed, so later results must not be merged into the descriptions so far.
    if (contradicted.length > 0) closeDescriptions(resource);
    this.#addDescription(resource, result, request);
  }

  /** The recent descriptions that came from the same server and cluster, and after which nothing is known to have changed. */
  #mergeCandidates({ descriptions, firstMergeableIndex }: ConfigResource, server: Server): ResourceDescription[] {
    const clusterId = this.#brokers.reportedClusterOf(server);
    return descriptions.slice(Math.max(firstMergeableIndex, descriptions.length - SEARCHED_DESCRIPTIONS)).filter((description) => {
      const earlierClusterId = description.reportedClusterId ?? null;
      const mayBeSameCluster = earlierClusterId === null || earlierClusterId === clusterId;
      return description.server === server && mayBeSameCluster;
    });
  }

  #countRepetition(description: ResourceDescription, { client, answeredAt }: RequestInfo): void {
    if (isAfter(answeredAt, description.last)) description.last = answeredAt;
    else if (isBefore(answeredAt, description.first)) description.first = answeredAt;

    const isFirstClient = description.clientId === client.id;
    if (isFirstClient) {
      description.count++;
      return;
    }

    const count = description.otherClients?.get(client.id) ?? 0;
    const isNewClient = count === 0;
    if (isNewClient) {
      const bytes = description.otherClients ? BYTES.client : BYTES.client + BYTES.clientMap;
      if (!this.#memory.reserve(DESCRIPTION_POOL, bytes, textLength(client.id))) return;
    }
    description.otherClients ??= new Map();
    description.otherClients.set(client.id, count + 1);
  }

  #addDescription(resource: ConfigResource, result: DescribeResult, { server, client, answeredAt }: RequestInfo): void {
    const { configs, isComplete, absentKeys } = result;
    const bytes = BYTES.description + BYTES.key * absentKeys.length;
    const text = textLength(client.id) + absentKeys.join('').length;
    if (!this.#memory.reserve(DESCRIPTION_POOL, bytes, text)) return;

    resource.descriptions = appended(resource.descriptions, {
      server,
      reportedClusterId: this.#brokers.reportedClusterOf(server),
      configs,
      isComplete,
      absentKeys,
      first: answeredAt,
      last: answeredAt,
      clientId: client.id,
      count: 1,
      otherClients: null,
    });
  }
}

/**
 * The earlier description that a delayed response repeats. If the server first reported other values while this request was waiting, it
 * may have read the configs before they changed, so the response doesn't show that they were changed back.
 */
function outdatedDescription(
  { descriptions }: ConfigResource,
  result: DescribeResult,
  { server, sentAt, answeredAt }: RequestInfo,
  contradicted: readonly ResourceDescription[],
): ResourceDescription | undefined {
  const beganWhileWaiting = ({ first }: ResourceDescription) => isBefore(sentAt, first) && isBefore(first, answeredAt);
  if (contradicted.length === 0 || !contradicted.every(beganWhileWaiting)) return undefined;

  return descriptions.slice(-MAX_SEARCHED_ITEMS).findLast((earlier) => earlier.server === server && isSameResult(earlier, result));
}
