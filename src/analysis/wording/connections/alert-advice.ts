import type { CertificateFacts, TlsAlert } from '../../../pipeline/tls/tls-facts.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { otherSide } from '../../entities/connections/connections.ts';
import { hasExpired, nameCoverage } from '../../inference/connections/certificates.ts';
import type { AlertedHandshakes } from '../../inference/connections/tls-alerts.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { joinSentences } from '../sentences.ts';

const MAX_NAMES = 5;

/** Without one of the two options, openssl compares no names, and reports "ok" for a certificate that the client refuses. */
export const CHECK_SERVER_CERTIFICATE = message`check the server's certificate with openssl s_client -connect HOST:PORT -verify_hostname HOST, or with -verify_ip if HOST is an IP address. It must not have expired, must cover the name that the client connects to, and must come from a CA in the client's trust store`;

/** A client sends no certificate if its chain has none of the CAs that the server names (RFC 8446, section 4.4.2.3). */
export function clientCertificateAdvice(client: Message): Message {
  return message`give ${client} a valid certificate and its key, from a CA in the broker's trust store. If it has one, add the intermediate certificates: with an incomplete chain, a client may send none`;
}

/** The alerts with which TLS libraries refuse a certificate without saying why. */
const UNSPECIFIC_ALERTS: readonly string[] = ['bad_certificate', 'certificate_unknown'];

interface Diagnosis {
  readonly action: Message;
  readonly probableCause?: Message;
  readonly certificateSentence?: Message;
}

/** What to do about an alert, given the refused certificate if the capture shows it. */
export function diagnoseAlert(model: Model, handshakes: AlertedHandshakes): Diagnosis {
  const { alert, first } = handshakes;
  // The side that sends the alert refuses the certificate of the other side.
  const owner = otherSide(alert.from);
  const certificate = owner === 'server' ? handshakes.certificate : handshakes.clientCertificate;

  const claimsExpiry = alert.name === 'certificate_expired';
  const isCertificateWorthChecking = claimsExpiry || UNSPECIFIC_ALERTS.includes(alert.name);
  if (!certificate || !isCertificateWorthChecking) return { action: generalAdvice(alert) };

  if (hasExpired(certificate, first))
    return {
      certificateSentence: message`the ${owner}'s certificate expired on ${literal(certificate.notAfter.slice(0, 'YYYY-MM-DD'.length))}`,
      action: message`renew the ${owner}'s certificate`,
    };
  // The alert says "expired", but the certificate had not expired by the capture's clock. The general advice also covers a wrong clock.
  if (claimsExpiry) return { action: generalAdvice(alert) };

  if (owner === 'server') return diagnoseNames(model, handshakes, certificate);

  const name = certificate.subject === '' ? namesOf(certificate) : say.quoted(certificate.subject);
  return { certificateSentence: message`the client sent a certificate for ${name}`, action: trustAdvice('client') };
}

function diagnoseNames(model: Model, handshakes: AlertedHandshakes, certificate: CertificateFacts): Diagnosis {
  const { serverName, server } = handshakes;
  const target = say.serverName(serverName ?? server.host);
  const certificateSentence = message`the client connected to ${target}, and the certificate is for ${namesOf(certificate)}`;

  switch (nameCoverage(model, certificate, handshakes)) {
    case 'missing':
      return {
        certificateSentence,
        probableCause: message`the certificate does not cover the ${serverName === null ? 'IP address that the broker advertises' : 'name that the client uses'}`,
        action: message`use this broker's name from the certificate instead of ${target} in advertised.listeners (needs a restart) and in the client's bootstrap servers. Or issue a certificate that also covers ${target}`,
      };
    case 'covered':
      return { certificateSentence, action: trustAdvice('server') };
    case 'unknown':
      return {
        certificateSentence,
        action: joinSentences(
          message`check that the host in the client's bootstrap servers and in advertised.listeners is among the certificate's subject alternative names`,
          trustAdvice('server'),
        ),
      };
  }
}

/** The alternative names, or else the subject. */
function namesOf({ subject, altNames }: CertificateFacts): Message {
  if (altNames !== undefined) return say.list(altNames.map(say.serverName), MAX_NAMES);
  return subject === '' ? message`an empty subject` : say.quoted(subject);
}

function trustAdvice(owner: TlsAlert['from']): Message {
  const peer = otherSide(owner);
  return message`if you trust the CA of the ${owner}'s certificate, add it to the ${peer}'s trust store. Check that the ${owner} also sends its intermediate certificates`;
}

/** The advice that follows from the alert alone. */
function generalAdvice({ from, name, words }: TlsAlert): Message {
  const owner = otherSide(from);
  switch (name) {
    case 'unknown_ca':
      return trustAdvice(owner);
    case 'certificate_expired':
      return message`renew the ${owner}'s certificate. If its dates are valid, correct the ${from}'s clock`;
    case 'certificate_revoked':
      return message`find out why the ${owner}'s certificate was revoked before you issue a new one`;
    case 'protocol_version':
      return message`enable TLS 1.2 or 1.3 on the side that lacks it, or upgrade its TLS library. The broker's versions are in ssl.enabled.protocols`;
    case 'unrecognized_name':
      return message`correct the host name that the client connects to, or add that name to the server or its proxy`;
  }

  // The name alone is not enough, because TLS 1.2 reports a missing client certificate as handshake_failure.
  const isAboutCertificate = words.includes('certificate');
  if (isAboutCertificate) return from === 'client' ? CHECK_SERVER_CERTIFICATE : clientCertificateAdvice(message`the client`);
  if (name === 'handshake_failure' || name === 'insufficient_security')
    return message`enable a cipher suite that both sides support (ssl.cipher.suites in the broker), and check that the broker's key store has its private key`;
  return message`read the ${from}'s log at that time, since that side ended the handshake`;
}
