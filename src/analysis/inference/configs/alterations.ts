import { type ConfigChange, MAX_LAG_MILLIS, mayHaveEffect, type ResourceDescription } from '../../../configs/facts.ts';
import type { ConfigValue } from '../../../configs/values.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { DYNAMIC_DEFAULT_BROKER_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { brokerAt } from '../../entities/brokers/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';

/** The changes that somebody made to an existing resource during the capture, and that may have had an effect. */
export const alterations = memoized((model) => model.configs.changes().filter((change) => isAlteration(change, model)));

function isAlteration(change: ConfigChange, model: Model): boolean {
  const followsAlteredDefault = change.writesToDefault.length > 0;
  if (change.op === 'CREATE' || !mayHaveEffect(change) || followsAlteredDefault) return false;

  const isRequestCaptured = change.madeBy !== null;
  return isRequestCaptured || isCredibleWithoutRequest(change, model);
}

/** Without a request, a change is inferred from responses or from the metadata log, and both can mislead. */
function isCredibleWithoutRequest(change: ConfigChange, model: Model): boolean {
  const { effect, from, to, at } = change;
  if (effect !== 'changed' || isOnlyDisagreement(change, model) || mayComeFromSeveralClusters(change)) return false;

  // Only a resource's own override (`isSet`) or a cluster-wide default can have been altered through the API.
  const isDynamic = [from, to].some(({ isSet, source }) => isSet || source === DYNAMIC_DEFAULT_BROKER_CONFIG);
  // A starting broker fetches the old metadata log, which has changes from long before the capture.
  const millisBeforeCapture = elapsed(at, model.capture.start);
  const predatesCapture = millisBeforeCapture > MAX_LAG_MILLIS;
  return isDynamic && !predatesCapture;
}

/**
 * Whether a value keeps going back and forth (A, B, A, B) in a way that requests don't explain. That suggests that several clusters answer
 * at one address. `previous` and `next` link the changes of one config.
 */
export function mayComeFromSeveralClusters(change: ConfigChange): boolean {
  const { previous, next } = change;
  const hasUndo = [previous, change, next].some((each) => each?.isUndo);
  if (!hasUndo) return false;

  // A change and its undo are normal. Alternation takes three changes in a row, and this change may be the first, middle or last one.
  const lacksRequest = (other: ConfigChange | null | undefined) => other?.madeBy === null;
  const isFirstOfThree = lacksRequest(next?.next);
  const isMiddleOfThree = previous !== null && lacksRequest(next);
  const isLastOfThree = lacksRequest(previous?.previous);
  return isFirstOfThree || isMiddleOfThree || isLastOfThree;
}

/**
 * Whether an apparent change is only a disagreement: two brokers keep reporting different values, and neither was seen to change. Then we
 * can't tell which value is older.
 */
function isOnlyDisagreement(change: ConfigChange, model: Model): boolean {
  const { resource, key, from, to, at, server } = change;
  const hasOtherChanges = change.previous !== null || change.next !== null;
  if (resource.type !== TOPIC || hasOtherChanges || change.evidence.includes('metadata-log')) return false;

  const descriptions = model.configs.get(resource.type, resource.name, server)?.descriptions ?? [];
  const reportsOf = ({ value }: ConfigValue) => descriptions.filter(({ configs }) => isSameValue(configs.get(key)?.value ?? null, value));
  const oldValueReports = reportsOf(from);
  const newValueReports = reportsOf(to);

  const outlastsPropagation = ({ last }: ResourceDescription) => elapsed(at, last) >= PROPAGATION_MILLIS;
  const bothValuesPersist = oldValueReports.some(outlastsPropagation) && newValueReports.some(outlastsPropagation);
  if (!bothValuesPersist) return false;

  const brokerWithNewValue = brokerAt(model, server);
  return oldValueReports.every((report) => brokerAt(model, report.server) !== brokerWithNewValue);
}
