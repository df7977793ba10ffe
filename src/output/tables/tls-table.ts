import { countText } from '../../base/text/quantities.ts';
import type { TlsRow } from '../../contract/rows.ts';
import { tlsReasonText } from '../../contract/tls-words.ts';
import type { Cells } from './cells.ts';
import type { Table } from './table.ts';

/** Encrypted connections: which of them were read, and why the others weren't. */
export function tlsTable(rows: readonly TlsRow[], cells: Cells): Table {
  const extras = ['SNI', 'version', 'cipher suite', 'certificate', 'valid until'].map((heading) => ({ heading, isExtra: true }));
  return {
    title: 'TLS connections',
    columns: [
      { heading: 'count', isNumber: true },
      { heading: 'server' },
      { heading: 'first packet', isNumber: true },
      ...extras,
      { heading: 'decrypted' },
    ],
    prose: true,
    rows: rows.map((row) => {
      const { connections, server, serverName, version, cipher, certificate, reason, alert } = row;
      return [
        cells.plain(`${countText(connections)} ×`),
        cells.subject(server),
        cells.packet(row),
        cells.muted(serverName ?? ''),
        cells.muted(version ?? ''),
        cells.muted(cipher ?? ''),
        cells.muted(certificate?.subject ?? ''),
        cells.muted(certificate?.notAfter.slice(0, 10) ?? ''),
        alert !== null ? cells.bad(alert.text) : reason === null ? cells.good('yes') : cells.notable(tlsReasonText(reason)),
      ];
    }),
  };
}
