import { groupByFields, sumOf } from '../../../base/collections.ts';
import type { SummaryRow, TlsRow } from '../../../contract/rows.ts';
import type { TlsFacts } from '../../../pipeline/tls/tls-facts.ts';
import type { PacketNames } from '../../../request/instants.ts';
import { literal, withMessages } from '../../../wording/message.ts';
import { withCorrectSides } from '../../entities/connections/connection-sides.ts';
import { withServerAndHost } from '../../entities/connections/connections.ts';
import { exposuresOf } from '../../inference/access/exposures.ts';
import type { Exposure } from '../../model/connections/connections.ts';
import { tlsKey } from '../../model/connections/connections.ts';
import type { Model } from '../../model/model.ts';
import type { Scope } from '../../scope/scope.ts';

/** The TLS connections to one listener that have the same parameters and the same outcome. */
interface TlsGroup {
  /** The TLS facts of the group's first connection. */
  readonly facts: TlsFacts;
  readonly connections: number;
  readonly decrypted: number;
  /** Some connections come from another client host than the first one. */
  readonly hasOtherHosts: boolean;
}

/** The rows on connections that carry another protocol, that use TLS, or that expose a secret. */
export function* connectionRows(scope: Scope, packets: PacketNames): Generator<SummaryRow> {
  yield* notKafkaRows(scope, packets);
  yield* tlsRows(scope, packets);
  yield* exposureRows(scope, packets);
}

function* notKafkaRows(scope: Scope, packets: PacketNames): Generator<SummaryRow> {
  for (const connection of scope.model.connections.foreign.all()) {
    // `withCorrectSides` swaps the client and the server if they were mistaken for each other.
    const { client, server, protocol, at } = connection.protocol === 'TLS' ? withCorrectSides(scope.model, connection) : connection;
    const fields = { client, server, protocol };
    if (scope.selectsNetworkEvent({ ...fields, first: at })) yield { type: 'notKafka', ...fields, ...packets.ref(at) };
  }
}

/** The connections that could not be read come first. Only they have a `reason`. */
function* tlsRows(scope: Scope, packets: PacketNames): Generator<TlsRow> {
  const groups = tlsGroups(scope.model).filter(({ facts: { server, first } }) => scope.selectsNetworkEvent({ server, first, last: null }));
  const isRead = ({ facts }: TlsGroup) => facts.reason === null;
  const unreadGroups = groups.filter((group) => !isRead(group));
  const readGroups = groups.filter(isRead);
  for (const group of [...unreadGroups, ...readGroups]) yield tlsRow(scope.model, group, packets);
}

/**
 * The model has already grouped the connections. They are grouped again, because correcting a swapped client and server changes the key.
 */
function tlsGroups(model: Model): TlsGroup[] {
  const regrouped = groupByFields(model.connections.tls.values(), ({ facts }) => tlsKey(withCorrectSides(model, facts)));
  return regrouped.map((entries) => ({
    facts: withCorrectSides(model, entries[0].facts),
    connections: sumOf(entries, ({ connections }) => connections),
    decrypted: sumOf(entries, ({ decrypted }) => decrypted),
    hasOtherHosts: entries.some(({ hasOtherHosts }) => hasOtherHosts),
  }));
}

function tlsRow(model: Model, { facts, connections, decrypted, hasOtherHosts }: TlsGroup, packets: PacketNames): TlsRow {
  const { server, serverName, version, cipher, certificate, clientCertificate, reason, first } = facts;
  const row: TlsRow = {
    type: 'tls',
    server,
    serverName,
    version,
    cipher,
    certificate,
    reason,
    alert: alertOf(facts),
    connections,
    decrypted,
    ...packets.ref(first),
  };
  if (!isFailedHandshake(facts)) return row;

  return {
    ...row,
    clientHost: withServerAndHost(model, facts).host,
    ...(hasOtherHosts && { hasOtherHosts }),
    ...(clientCertificate && { clientCertificate }),
  };
}

function alertOf({ alert }: TlsFacts): TlsRow['alert'] {
  if (alert === null) return null;

  const text = `the ${alert.from} ${alert.words}`;
  return withMessages({ from: alert.from, name: alert.name, text }, { text: literal(text) });
}

function isFailedHandshake({ reason, alert }: TlsFacts): boolean {
  if (reason === 'not-answered' || reason === 'handshake-failed' || reason === 'plain-text-client') return true;

  // A later alert counts too, because in TLS 1.3 a server refuses a certificate after the client has begun to send data. The exception is
  // the alert for a damaged record, which can come at any time.
  return alert !== null && alert.name !== 'bad_record_mac';
}

function* exposureRows(scope: Scope, packets: PacketNames): Generator<SummaryRow> {
  const exposures = exposuresOf(scope.model).filter((exposure) => exposureMatchesFilter(exposure, scope));
  for (const { first, apiName, path, client, sender, key } of exposures)
    yield { type: 'exposure', ...packets.ref(first), apiName, field: path, clientId: client.id, principal: sender.principal ?? null, key };
}

/**
 * Whether an exposed secret matches the user's filter. A SASL login exposes its password whatever the client requests afterwards, so a
 * login is tested only against the filters on the client id and the principal.
 */
function exposureMatchesFilter({ apiName, first, client, sender }: Exposure, scope: Scope): boolean {
  const isLogin = /^sasl/i.test(apiName);
  if (!isLogin) return scope.selectsPacketAndItsResource(first);

  const senderFilters = scope.filter?.head;
  const matchesClientId = senderFilters?.clientId?.(client.id) ?? true;
  if (!matchesClientId) return false;
  return senderFilters?.principal?.(sender.principal ?? null) ?? true;
}
