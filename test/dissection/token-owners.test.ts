import test from 'ava';
import { TokenOwners } from '../../src/dissection/logins/token-owners.ts';
import { MAX_DELEGATION_TOKENS } from '../../src/limits.ts';
import { decodeFrame } from '../../src/protocol/decode/decode-frame.ts';
import type { Decoded } from '../../src/protocol/decode/decoded.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import { Schemas } from '../../src/protocol/schema/schemas.ts';
import { frame } from '../helpers/lab.ts';
import { planOf } from '../helpers/messages.ts';

const CREATE_DELEGATION_TOKEN = 38;
const schemas = new Schemas();
schemas.add(messages);
const plan = planOf(CREATE_DELEGATION_TOKEN, 1, 'response', schemas);

function created(tokenId: string, principalName: string): Decoded {
  const times = { issueTimestampMs: 0, expiryTimestampMs: 0, maxTimestampMs: 0 };
  const body = { errorCode: 0, principalType: 'User', principalName, ...times, tokenId, hmac: '', throttleTimeMs: 0 };
  const bytes = frame(CREATE_DELEGATION_TOKEN, 1, 'response', { correlationId: 1 }, body);
  return decodeFrame(plan, bytes, 0, bytes.length);
}

test('the owners of as many tokens are remembered as MAX_DELEGATION_TOKENS says', (t) => {
  const owners = new TokenOwners();
  for (let n = 0; n <= MAX_DELEGATION_TOKENS; n++) owners.learn(created(`token-${n}`, `user-${n}`));
  const last = MAX_DELEGATION_TOKENS - 1;
  t.deepEqual([owners.of('token-0'), owners.of(`token-${last}`), owners.of(`token-${last + 1}`)], ['user-0', `user-${last}`, null]);
});
