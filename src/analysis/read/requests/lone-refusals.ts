import { mentionsOf } from '../../../protocol/decode/mentions.ts';
import type { Model } from '../../model/model.ts';
import type { ReadExchange } from '../handler.ts';
import { brokerMessageOf, NO_DETAILS } from './error-details.ts';

/** Records the errors in a DescribeConfigs response whose request is missing. */
export function recordLoneRefusals({ request, decoded: { response } }: ReadExchange<'DescribeConfigs'>, { loneRefusals }: Model): void {
  if (!response?.hasErrorCode) return;

  for (const { code, resource, struct } of mentionsOf(response).results) {
    if (code !== 0) loneRefusals.recordError(request, code, resource, [], { ...NO_DETAILS, message: brokerMessageOf(response, struct) });
  }
}
