import type { ConnectionFacts, DropObserver } from '../../pipeline/tcp/connection-facts.ts';
import { elapsed } from '../../request/instants.ts';
import { TIMEOUT_MILLIS } from '../../request/timings.ts';
import { serviceKey } from '../../wording/service-name.ts';
import { variablePartsOf } from '../../wording/variable-parts.ts';
import { isLongLived } from '../model/clients.ts';
import type { Model } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';

/** Without a readable request, rules tell a handshake, a login and real work apart by up to this many responses. */
const DISTINCT_RESPONSES = 8;

/** Tells the TCP analysis which connections the rules and the filter treat alike, and forgets those that it drops. */
export function dropObserver(scope: Scope): DropObserver {
  const { model } = scope;
  const { network, directory } = model;
  return {
    kindOf(facts) {
      const { stream, first, ended, attempts, isReset } = facts;
      const course = [Math.min(attempts, 2), isReset, elapsed(first, ended) < TIMEOUT_MILLIS];
      const route = [directory.nameOf(stream), network.forwarded.has(stream)];
      const selection = [scope.hasOccurrence(facts), scope.overlaps(first, null), scope.overlaps(null, first), scope.overlaps(ended, null)];
      return [course, route, selection, contentOf(model, facts)].join();
    },
    dropped: (stream) => network.forget(stream),
  };
}

function contentOf({ network, clients }: Model, facts: ConnectionFacts): unknown[] {
  const { stream, clientFirstBytes, serverFirstBytes, responses, firstToAlert } = facts;
  const use = network.byStream.get(stream);
  if (use === undefined)
    return [clientFirstBytes[0], serverFirstBytes[0], Math.min(responses, DISTINCT_RESPONSES), firstToAlert, network.alerted.has(stream)];
  const { client, produces } = use;
  // An id in which at most a counter is recognised may have another part that is new for each run, so all such ids form one kind.
  const hasService = variablePartsOf(client.id ?? '').some(({ kind }) => kind !== 'number');
  const owner = isLongLived(client) ? client.serial : hasService && serviceKey(client.id);
  return [client.host, owner, clients.isSelected(client.id), Math.min(produces, 2)];
}
