// Decides which config changes one sentence can describe: the same sender did the same thing, to any number of resources. Findings, pages
// and the report's timeline build the sentence from the first change, so whatever it says must be a part of these keys.

import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { type ConfigChange, followsAncestorLogger, followsDefault, isBlindDelete, oldStateOf } from '../../../configs/levels/change.ts';
import { isAccepted } from '../../../configs/messages/writes.ts';
import { isClusterDefault } from '../../../configs/semantics/values.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import type { Model } from '../../model/model.ts';

/** Groups changes into events. Changes for which `viewKeyOf` differs stay apart too, such as those at different places on a time axis. */
export function changeEvents(
  model: Model,
  changes: readonly ConfigChange[],
  viewKeyOf: (change: ConfigChange) => unknown,
): NonEmpty<ConfigChange>[] {
  return groupByFields(changes, (change) => [senderKeyOf(model, change), actionKeyOf(change), resultKeyOf(change), viewKeyOf(change)]);
}

/** The cluster, the client, its principal and the level of a change. */
export function senderKeyOf(model: Model, { server, madeBy, resource }: Pick<ConfigChange, 'server' | 'madeBy' | 'resource'>): unknown[] {
  return [clusterIdOf(model, server), madeBy?.client.serial, madeBy?.principal, resource.type, isClusterDefault(resource)];
}

/** What was done to which key, and whether a response confirms the request. */
export function actionKeyOf(change: ConfigChange): unknown[] {
  const { key, op, effect, madeBy } = change;
  const action = [op, madeBy && isAccepted(madeBy), followsDefault(change)];

  // Config management tools delete all the keys that they don't want set, which are often dozens.
  const mayDeleteNothing = isBlindDelete(change) || (op === 'DELETE' && effect === 'none');
  if (mayDeleteNothing) return action;

  return [action, followsAncestorLogger(change) ? null : key, valuesOf(change)];
}

/** A finding sums up the results of its changes, so only the other views keep these apart. */
function resultKeyOf({ effect, conflictingRead }: ConfigChange): unknown[] {
  return [effect, conflictingRead?.state];
}

/** The values of secrets are not compared, since the grouping would reveal which are equal. */
function valuesOf(change: ConfigChange): unknown[] {
  const { to, edit, isSecret } = change;
  const fallback = to.isSet ? null : to.source;
  if (isSecret) return [to.isSet, fallback];

  // If the resulting value is unknown, as it can be after an APPEND, the requested one stands for it.
  return [to.isSet, fallback, oldStateOf(change).value, to.value, to.value === null && edit?.value];
}
