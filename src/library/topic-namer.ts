import { ClusterReader } from '../analysis/read/cluster-reader.ts';
import { fetchedVolumes } from '../analysis/read/fetch.ts';
import { produces } from '../analysis/read/produce.ts';
import { Scope } from '../analysis/scope/scope.ts';
import type { TopicNamer } from '../dissection/interfaces.ts';

/** Infers the names of topic ids with the readers of `traffic` and `summary`, so that all commands infer the same names. */
export function createTopicNamer(): TopicNamer {
  const scope = new Scope(null);
  return {
    observer: new ClusterReader([produces, fetchedVolumes], scope),
    *names() {
      const { traffic, topics } = scope.cluster;
      for (const { topic } of traffic.topics()) {
        const name = topics.name(topic);
        if (name !== topic) yield { id: topic, name };
      }
    },
  };
}
