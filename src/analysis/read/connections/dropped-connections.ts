import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { ConnectionFacts, DropObserver } from '../../../pipeline/tcp/connection-facts.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { serviceKey } from '../../../wording/service-name.ts';
import { variablePartsOf } from '../../../wording/variable-parts.ts';
import { isLongLived } from '../../model/clients/clients.ts';
import type { Model } from '../../model/model.ts';
import type { Scope } from '../../scope/scope.ts';

/**
 * If no request of a connection is readable, rules judge by its number of responses whether it ended in the handshake, in the login or
 * during real work. Higher numbers than this make no difference to them.
 */
const MAX_RELEVANT_RESPONSES = 8;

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
      const { stream, first, ended, synCount, isReset } = facts;
      const isShort = elapsed(first, ended) < TIMEOUT_MILLIS;
      const outcome = [Math.min(synCount, SEVERAL), isReset, isShort];
      const tlsServerName = directory.nameOf(stream);
      const route = [tlsServerName, network.forwarded.has(stream)];
      return [outcome, route, filterTraits(scope, facts), contentTraits(model, facts)].join();
    },
    dropped: (stream) => network.forget(stream),
  };
}

/** Whether the filter matches a connection, and where it lies relative to `--since` and `--until`. */
function filterTraits(scope: Scope, facts: ConnectionFacts): boolean[] {
  const beginsBeforeUntil = scope.isBeforeWindowEnd(facts.first);
  const beginsAfterSince = isAfterWindowStart(scope, facts.first);
  const endsBeforeUntil = scope.isBeforeWindowEnd(facts.ended);
  return [scope.selectsNetworkEvent(facts), beginsBeforeUntil, beginsAfterSince, endsBeforeUntil];
}

function isAfterWindowStart(scope: Scope, at: PacketTime): boolean {
  const beginningOfTime = null;
  return scope.overlapsWindow(beginningOfTime, at);
}

/** What a connection carried: its Kafka client or, if no request could be read, what its bytes looked like. */
function contentTraits({ network, clients }: Model, facts: ConnectionFacts): unknown[] {
  const { stream, clientFirstBytes, serverFirstBytes, responses, firstToAlert } = facts;
  const kafkaUse = network.byStream.get(stream);
  if (kafkaUse === undefined)
    return [
      clientFirstBytes[0],
      serverFirstBytes[0],
      Math.min(responses, MAX_RELEVANT_RESPONSES),
      firstToAlert,
      network.alerted.has(stream),
    ];

  const { client, produces } = kafkaUse;
  return [client.host, ownerKey(client), clients.isSelected(client.id), Math.min(produces, SEVERAL)];
}

/**
 * Identifies whose connection this is. Each long-lived client has its own key. Short-lived clients share the key of their service, which is
 * the pattern of their client ids, such as `web-<uuid>`. Short-lived clients without a recognised service all share null.
 */
function ownerKey(client: Client): string | number | null {
  if (isLongLived(client)) return client.serial;

  // A number alone is no pattern: a random id such as `xk-7-qz` stays unique without it, and would become a service of its own.
  const hasService = variablePartsOf(client.id ?? '').some(({ kind }) => kind !== 'number');
  return hasService ? serviceKey(client.id) : null;
}
