import { durationText } from '../../base/text/quantities.ts';
import { missingBasicApis } from '../../protocol/schema/api-keys.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import type { Phrase, Phrases } from './description.ts';
import { subjectText } from './fields.ts';
import { clauses, joined, shortList, term } from './words.ts';

/** Phrases for handshakes, logins and transactions. */
export const sessionPhrases: Phrases = {
  ApiVersionsRequest: ({ clientSoftwareName, clientSoftwareVersion }) => term(joined(' ', clientSoftwareName, clientSoftwareVersion)),
  ApiVersionsResponse: ({ apiKeys }, { full }) =>
    offeredApisPhrase(
      apiKeys.map(({ apiKey }) => apiKey),
      full,
    ),
  SaslHandshakeRequest: ({ mechanism }) => term(mechanism),
  SaslHandshakeResponse: ({ mechanisms }) => `offers ${shortList(mechanisms, term) || 'no mechanism'}`,
  SaslAuthenticateRequest: (_, { decoded: { sasl }, say }) =>
    joined(' ', term(sasl?.mechanism ?? ''), sasl?.user && `user ${say.value('user', sasl.user)}`),
  SaslAuthenticateResponse({ authBytes, sessionLifetimeMs = 0 }, { decoded: { sasl } }) {
    // SCRAM ends with a verifier (RFC 5802, section 7); OAUTHBEARER sends bytes only to report a failure (RFC 7628, section 3.2.2).
    const mechanism = sasl?.mechanism ?? '';
    const isScram = mechanism.startsWith('SCRAM');
    const isFinal = isScram
      ? authBytes.toString('latin1', 0, 2) === 'v='
      : /^(PLAIN|OAUTHBEARER)$/.test(mechanism) && authBytes.length === 0;
    if (sessionLifetimeMs > 0) return { text: 'logged in', detail: `for ${durationText(sessionLifetimeMs)}` };
    return isFinal ? 'logged in' : { text: 'token exchanged', isSetup: isScram };
  },
  InitProducerIdRequest: ({ transactionalId, transactionTimeoutMs }, context) => ({
    text: subjectText(context),
    detail: transactionalId === null ? '' : `transaction timeout ${durationText(transactionTimeoutMs)}`,
    isSetup: !transactionalId,
  }),
  InitProducerIdResponse: ({ producerId, producerEpoch }) => `producer id ${producerId}, epoch ${producerEpoch}`,
  AddPartitionsToTxnRequest: (_, context) => subjectText(context),
  AddOffsetsToTxnRequest: (_, context) => subjectText(context),
  EndTxnRequest: ({ committed }, context) => ({
    text: clauses(subjectText(context), committed ? 'commit' : 'abort'),
    isChange: !committed,
  }),
  EndTxnResponse: () => 'done',
};

/** `16 APIs (without IncrementalAlterConfigs)`; with `full`, the names of all offered APIs. */
function offeredApisPhrase(apiKeys: readonly number[], full: boolean): Phrase {
  const text = `${apiKeys.length} APIs`;
  if (apiKeys.length === 0) return { text };
  if (full) return { text, detail: apiKeys.map(apiNameOf).join(', ') };

  const missingApis = missingBasicApis((apiKey) => apiKeys.includes(apiKey));
  return missingApis.length === 0 ? { text } : { text, detail: `without ${shortList(missingApis, apiNameOf)}` };
}
