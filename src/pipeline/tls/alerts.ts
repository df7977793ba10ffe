export const AlertLevel = { warning: 1, fatal: 2 } as const;

/** The name of each alert, and a phrase that completes "the client …" or "the server …" (RFC 8446, section 6; RFC 5246, section 7.2). */
const alerts = new Map<number, { name: string; words: string }>([
  [10, { name: 'unexpected_message', words: 'stopped at an unexpected message' }],
  [20, { name: 'bad_record_mac', words: 'stopped at a record that was altered, or encrypted with other keys' }],
  [22, { name: 'record_overflow', words: 'stopped at a record that is too long' }],
  [40, { name: 'handshake_failure', words: 'found no cipher suite, curve or signature that both sides support' }],
  [42, { name: 'bad_certificate', words: 'refused the certificate: damaged, or not given' }],
  [43, { name: 'unsupported_certificate', words: 'refused the certificate: unsupported type' }],
  [44, { name: 'certificate_revoked', words: 'refused the certificate: revoked' }],
  [45, { name: 'certificate_expired', words: 'refused the certificate: expired, or not valid yet' }],
  [46, { name: 'certificate_unknown', words: 'refused the certificate: not accepted, no reason given' }],
  [47, { name: 'illegal_parameter', words: 'stopped at an illegal parameter' }],
  [48, { name: 'unknown_ca', words: 'refused the certificate: unknown CA' }],
  [49, { name: 'access_denied', words: 'refused the certificate: access denied' }],
  [50, { name: 'decode_error', words: 'stopped at a message that it cannot decode' }],
  [51, { name: 'decrypt_error', words: 'stopped at a wrong signature or Finished message' }],
  [70, { name: 'protocol_version', words: 'found no version of TLS that both sides support' }],
  [71, { name: 'insufficient_security', words: 'found no cipher suite that is safe enough' }],
  [80, { name: 'internal_error', words: 'stopped with an internal error' }],
  [86, { name: 'inappropriate_fallback', words: 'refused a fallback to a lower TLS version' }],
  [109, { name: 'missing_extension', words: 'missed an extension' }],
  [110, { name: 'unsupported_extension', words: 'stopped at an extension that it had not asked for' }],
  [112, { name: 'unrecognized_name', words: 'does not have the server name that was asked for' }],
  [113, { name: 'bad_certificate_status_response', words: 'refused the certificate: its OCSP response is not valid' }],
  [115, { name: 'unknown_psk_identity', words: 'does not know the identity of the pre-shared key' }],
  [116, { name: 'certificate_required', words: 'refused the connection: a certificate is required, and none was given' }],
  [120, { name: 'no_application_protocol', words: 'found no application protocol that both sides support' }],
]);

/** close_notify, user_canceled and no_renegotiation don't indicate a failure. */
const HARMLESS: readonly number[] = [0, 90, 100];

/** TLS 1.2 has no certificate_required: servers send handshake_failure (RFC 5246, section 7.4.6) or, as Java does, bad_certificate. */
const FOR_NO_CERTIFICATE: readonly number[] = [40, 42];

/**
 * The name and meaning of an alert; null for harmless ones. Set `lacksCertificate` if the alert answers a client's empty certificate list.
 */
export function alertMeaning(code: number, lacksCertificate = false): { name: string; words: string } | null {
  if (HARMLESS.includes(code)) return null;
  const alert = alerts.get(code) ?? { name: `alert_${code}`, words: `stopped with alert ${code}` };
  return lacksCertificate && FOR_NO_CERTIFICATE.includes(code)
    ? { ...alert, words: 'requires a client certificate, and the client sent none' }
    : alert;
}
