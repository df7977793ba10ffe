import type { Bodies } from '../../../protocol/decode/views.ts';
import type { Action } from '../../model/operations.ts';
import type { Api, ExchangeHook } from '../handler.ts';

/** Makes a hook that records the actions of an exchange, unless a message is incomplete or the request has `validateOnly`. */
export function recordActions<Name extends Api>(
  actionsOf: (requestBody: Bodies[`${Name}Request`], responseBody: Bodies[`${Name}Response`]) => Action[],
): ExchangeHook<Name> {
  return ({ request, requestBody, responseBody }, { operations }) => {
    if (requestBody === null || responseBody === null || ('validateOnly' in requestBody && requestBody.validateOnly)) return;
    for (const action of actionsOf(requestBody, responseBody)) operations.recordAction(request, action);
  };
}

export const succeeded = (result: { readonly errorCode: number } | undefined) => result?.errorCode === 0;
