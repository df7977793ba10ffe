import { ClusterReader } from '../analysis/read/cluster-reader.ts';
import { fetchedVolumes } from '../analysis/read/fetch.ts';
import { produces } from '../analysis/read/produce.ts';
import type { Reader } from '../analysis/read/reader.ts';
import { Scope } from '../analysis/scope/scope.ts';
import type { TopicNamer } from '../dissection/interfaces.ts';
import type { Outline } from '../protocol/decode/outline.ts';
import { FETCH, PRODUCE } from '../protocol/schema/api-keys.ts';

/** From this version on, Produce and Fetch identify topics by id (KIP-516). */
const FIRST_VERSION_WITH_IDS = 13;
/** The first exchanges are always read, since a batch may be produced by id before its topic is first seen by name. */
const ALWAYS_READ_EXCHANGES = 256;
/** While nothing can be inferred, this many requests with topic names are read to notice a new name, and after that one in seven. */
const ALWAYS_READ_BY_NAME = 4096;
const SAMPLE_INTERVAL = 7;

/** Reads only decoded exchanges. The headers of other requests can't name a topic, and tracking them would take time. */
class ExchangeReader extends ClusterReader {
  override request(): void {}
  override call(): void {}
}

/**
 * Infers the names of topic ids with the readers of `traffic` and `summary`: if the same record batch appears under a topic id and under a
 * topic name, the id has that name.
 *
 * While the ids of all names are known anyway, nothing can be inferred, so most requests aren't decoded. A name that first appears late, in
 * only a few batches and in no Metadata response, can therefore be missed here, although `summary` infers it.
 */
export function createTopicNamer(): TopicNamer {
  const scope = new Scope(null);
  const { traffic, topics } = scope.cluster;
  let nameWithoutId: string | null = null;
  let exchanges = 0;
  let requestsByName = 0;
  const mayInfer = () => exchanges < ALWAYS_READ_EXCHANGES || (nameWithoutId !== null && !topics.hasStatedId(nameWithoutId));
  const isSampled = () => ++requestsByName <= ALWAYS_READ_BY_NAME || requestsByName % SAMPLE_INTERVAL === 0;
  const noteName = (name: string) => {
    if (!topics.hasStatedId(name)) nameWithoutId = name;
  };
  const noteNames = (outline: Outline | null) => {
    exchanges++;
    for (const { topic, isId } of outline?.topics ?? []) if (!isId) noteName(topic);
  };
  const reader: Reader = {
    Metadata({ response }) {
      for (const { name, errorCode } of response?.topics ?? []) if (name && errorCode === 0) noteName(name);
    },
    Produce(exchange, cluster) {
      noteNames(exchange.requestOutline);
      if (mayInfer()) produces.Produce?.(exchange, cluster);
    },
    Fetch(exchange, cluster) {
      noteNames(exchange.responseOutline);
      if (mayInfer()) fetchedVolumes.Fetch?.(exchange, cluster);
    },
  };
  return {
    observer: new ExchangeReader([reader], scope),
    skips(apiKey, apiVersion) {
      if ((apiKey !== PRODUCE && apiKey !== FETCH) || mayInfer()) return false;
      return apiVersion >= FIRST_VERSION_WITH_IDS || !isSampled();
    },
    *names() {
      for (const { topic } of traffic.topics()) {
        const name = topics.name(topic);
        if (name !== topic) yield { id: topic, name };
      }
    },
  };
}
