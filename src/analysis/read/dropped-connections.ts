import type { ConnectionFacts, DropObserver } from '../../pipeline/tcp/connection-facts.ts';
import { elapsed } from '../../request/instants.ts';
import type { Client } from '../../request/request-info.ts';
import { TIMEOUT_MILLIS } from '../../request/timings.ts';
import { serviceKey } from '../../wording/service-name.ts';
import { variablePartsOf } from '../../wording/variable-parts.ts';
import { isLongLived } from '../model/clients.ts';
import type { Model } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';

/** Without a readable request, rules tell a handshake, a login and real work apart by up to this many responses. */
const DISTINCT_RESPONSES = 8;

/** Counts are capped at this, because only "none", "one" and "several" need to be told apart. */
const SEVERAL = 2;

/**
 * When the TCP analysis has too many connections, it keeps only a summary of each series of similar ones. This observer tells it which are
 * similar: `kindOf` returns a key that is equal only for connections that the rules and the filter treat alike. It also removes the dropped
 * connections from the model.
 */
export function dropObserver(scope: Scope): DropObserver {
  const { model } = scope;
  const { network, directory } = model;
  return {
    kindOf(facts) {
      const { stream, first, ended, synCount: attempts, isReset } = facts;
      const isShort = elapsed(first, ended) < TIMEOUT_MILLIS;
      const outcome = [Math.min(attempts, SEVERAL), isReset, isShort];
      const route = [directory.nameOf(stream), network.forwarded.has(stream)];
      return [outcome, route, filterTraits(scope, facts), contentTraits(model, facts)].join();
    },
    dropped: (stream) => network.forget(stream),
  };
}

/** Whether the filter matches a connection, and where it lies relative to `--since` and `--until`. */
function filterTraits(scope: Scope, facts: ConnectionFacts): boolean[] {
  const beginsBeforeUntil = scope.overlapsWindow(facts.first, null);
  const beginsAfterSince = scope.overlapsWindow(null, facts.first);
  const endsBeforeUntil = scope.overlapsWindow(facts.ended, null);
  return [scope.selectsNetworkEvent(facts), beginsBeforeUntil, beginsAfterSince, endsBeforeUntil];
}

/** What a connection carried: its Kafka client or, if no request could be read, what its bytes looked like. */
function contentTraits({ network, clients }: Model, facts: ConnectionFacts): unknown[] {
  const { stream, clientFirstBytes, serverFirstBytes, responses, firstToAlert } = facts;
  const kafkaUse = network.byStream.get(stream);
  if (kafkaUse === undefined)
    return [clientFirstBytes[0], serverFirstBytes[0], Math.min(responses, DISTINCT_RESPONSES), firstToAlert, network.alerted.has(stream)];

  const { client, produces } = kafkaUse;
  return [client.host, ownerKey(client), clients.isSelected(client.id), Math.min(produces, SEVERAL)];
}

/** A long-lived client stands for itself, and a short-lived one for its service, such as `web-<uuid>`. Null if the service is unknown. */
function ownerKey(client: Client): string | number | null {
  if (isLongLived(client)) return client.serial;

  // An id in which at most a counter is recognised may have another part that is new for each run, so all such ids form one kind.
  const hasService = variablePartsOf(client.id ?? '').some(({ kind }) => kind !== 'number');
  return hasService ? serviceKey(client.id) : null;
}
