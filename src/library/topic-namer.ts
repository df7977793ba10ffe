import { inferTopicNames } from '../analysis/model/topics/offset-names.ts';
import { commits } from '../analysis/read/consumers/commits.ts';
import { fetchedVolumes } from '../analysis/read/consumers/fetch.ts';
import { groupMembers } from '../analysis/read/groups/groups.ts';
import type { Handler } from '../analysis/read/handler.ts';
import { ModelBuilder } from '../analysis/read/model-builder.ts';
import { produces } from '../analysis/read/producers/produce.ts';
import { Scope } from '../analysis/scope/scope.ts';
import { isSampled } from '../base/sampling.ts';
import type { TopicNamer } from '../dissection/interfaces.ts';
import type { Outline } from '../protocol/decode/outline.ts';
import { FETCH, PRODUCE } from '../protocol/schema/api-keys.ts';

/** From this version on, Produce and Fetch identify topics by id (KIP-516). */
const FIRST_VERSION_WITH_IDS = 13;
/** The first exchanges are always read, since a batch may be produced by id before its topic is first seen by name. */
const ALWAYS_READ_EXCHANGES = 256;
/**
 * To notice a name without a known id, the first 4,096 requests that name their topics are decoded, and after that one in eight. The count
 * restarts when a Metadata response has such a name, because its traffic may be about to begin.
 */
const ALWAYS_READ_BY_NAME = 4096;
const SAMPLED_SHARE = 1 / 8;

/** Ignores requests that weren't decoded: their headers name no topic, and tracking them would take time. */
class ExchangesOnlyBuilder extends ModelBuilder {
  override request(): void {}
  override call(): void {}
}

/**
 * Infers the names of topic ids with the handlers of `traffic` and `summary`: from record batches that appear under both
 * (analysis/model/topics/batch-names.ts), and from consumers' commits (analysis/model/topics/offset-names.ts).
 *
 * If every name seen so far has a known id, nothing can be inferred, so most requests aren't decoded. A name that first appears late and
 * with only a few batches can therefore be missed here, although `summary` infers it.
 */
export function createTopicNamer(): TopicNamer {
  const scope = new Scope(null);
  const { traffic, topics } = scope.model;
  let nameWithoutId: string | null = null;
  let exchanges = 0;
  let requestsByName = 0;

  const mayInfer = () => exchanges < ALWAYS_READ_EXCHANGES || (nameWithoutId !== null && !topics.hasStatedId(nameWithoutId));
  const noteNames = (outline: Outline | null) => {
    exchanges++;
    for (const { topic, isId } of outline?.topics ?? []) if (!isId && !topics.hasStatedId(topic)) nameWithoutId = topic;
  };
  const noteCommitted = (committed: readonly { readonly name?: string }[] = []) => {
    for (const { name } of committed) if (name !== undefined && !topics.hasStatedId(name)) nameWithoutId = name;
  };

  const handler: Handler = {
    Metadata({ responseBody }) {
      if (responseBody?.topics.some(({ name, errorCode }) => name && errorCode === 0 && !topics.hasStatedId(name))) requestsByName = 0;
    },
    OffsetCommit: ({ requestBody }) => noteCommitted(requestBody?.topics),
    TxnOffsetCommit: ({ requestBody }) => noteCommitted(requestBody?.topics),
    Produce(exchange, model) {
      noteNames(exchange.requestOutline);
      if (mayInfer()) produces.Produce?.(exchange, model);
    },
    Fetch(exchange, model) {
      noteNames(exchange.responseOutline);
      if (mayInfer()) fetchedVolumes.Fetch?.(exchange, model);
    },
  };

  return {
    observer: new ExchangesOnlyBuilder([handler, groupMembers, commits], scope),
    skips(apiKey, apiVersion) {
      if ((apiKey !== PRODUCE && apiKey !== FETCH) || mayInfer()) return false;
      if (apiVersion >= FIRST_VERSION_WITH_IDS) return true;

      requestsByName++;
      return requestsByName > ALWAYS_READ_BY_NAME && !isSampled(requestsByName, SAMPLED_SHARE);
    },
    *names() {
      inferTopicNames(scope.model);
      for (const { topic: id } of traffic.topics()) {
        const name = topics.name(id);
        if (name !== id) yield { id, name, source: topics.isInferred(name) ? 'offsets' : 'batches' };
      }
    },
  };
}
