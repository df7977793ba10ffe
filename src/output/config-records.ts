import { SENSITIVE } from '../base/text/config-values.ts';
import { utf8Text } from '../base/wire/text.ts';
import type { ConfigRecord } from '../contract/config-row.ts';
import { exchangeId } from '../contract/exchange-id.ts';
import { isoTime } from '../contract/time.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import { principalOf } from '../pipeline/kafka/exchange.ts';
import { isMalformed } from '../protocol/decode/malformed.ts';
import { DESCRIBE_CONFIGS } from '../protocol/schema/api-keys.ts';
import { codeName, resourceTypes } from '../protocol/schema/enums.ts';
import type { ByteBuffer } from './byte-buffer.ts';
import { csvLine } from './csv.ts';
import { safeJson } from './safe-text.ts';
import { shownResources, sourceNameOf } from './shown-configs.ts';

// biome-ignore format: the members of the exchange, then those of the config
const COLUMNS: readonly (keyof ConfigRecord)[] = [
  'type', 'time', 'number', 'id', 'server', 'client', 'clientId', 'principal', 'apiVersion',
  'resourceTypeName', 'resourceName', 'key', 'value', 'sourceName', 'isDefault', 'isSensitive', 'duplicateOf',
];

/** `--rows config`: prints a row for each config that matches the filter, as NDJSON or CSV. Appends to `out`; the caller flushes it. */
export class ConfigRecordPrinter {
  /** What has no rows although it was asked for: resources with an error, and exchanges without a whole response. */
  readonly missing = { errors: 0, incomplete: 0 };
  /** The responses whose rows may be misread or missing; null if there is none. */
  malformed: { count: number; readonly firstNumber: number } | null = null;
  readonly #out: ByteBuffer;
  readonly #isCsv: boolean;
  readonly #showSecrets: boolean;

  constructor(out: ByteBuffer, format: 'ndjson' | 'csv', showSecrets: boolean) {
    this.#out = out;
    this.#isCsv = format === 'csv';
    this.#showSecrets = showSecrets;
    if (this.#isCsv) out.utf8(csvLine(COLUMNS));
  }

  print(decoded: DecodedExchange): void {
    const { exchange, number, response } = decoded;
    const { connection, apiKey, apiVersion } = exchange;
    if (apiKey !== DESCRIBE_CONFIGS) return;

    if (isMalformed(response)) {
      this.malformed ??= { count: 0, firstNumber: number };
      this.malformed.count++;
    } else if (response?.error !== null) {
      this.missing.incomplete++;
    }

    const { server, client } = connection;
    const time = isoTime(exchange.first);
    const id = exchangeId(exchange);
    const clientId = exchange.clientId && utf8Text(exchange.clientId);
    const duplicateOf = connection.duplicateOf?.stream ?? null;
    const principal = principalOf(connection, apiKey);
    for (const { type, name: resourceName, error, configs } of shownResources(decoded, this.#showSecrets)) {
      if (error !== null && !isMalformed(response)) this.missing.errors++;
      const resourceTypeName = codeName(resourceTypes, type);
      for (const config of configs) {
        if (!config.isChosen) continue;
        const { key, value, origin, isSensitive } = config;
        const sourceName = sourceNameOf(config);
        const isDefault = origin === 'default';
        // biome-ignore format: one member a line would hide the loop
        this.#row({
          type: 'config', time, number, id, server, client, clientId, principal, apiVersion,
          resourceTypeName, resourceName, key, value, sourceName, isDefault, isSensitive, duplicateOf,
        });
      }
      this.#out.spill();
    }
  }

  #row(row: ConfigRecord): void {
    // CSV has no null, and an empty cell would read as an empty value.
    const cell = (column: keyof ConfigRecord) => (column === 'value' && row.value === null && row.isSensitive ? SENSITIVE : row[column]);
    this.#out.utf8(this.#isCsv ? csvLine(COLUMNS.map(cell)) : `${safeJson(row)}\n`);
  }
}
