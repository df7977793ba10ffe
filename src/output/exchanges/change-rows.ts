import { utf8Text } from '../../base/wire/text.ts';
import { type ConfigDifference, hasNewValue, mayDifferByBroker } from '../../configs/recent/differences.ts';
import { MemoryLimit } from '../../configs/recent/memory-limit.ts';
import type { ShownEdit, ShownValue } from '../../configs/recent/shown-config.ts';
import { isUnknownOperation } from '../../configs/semantics/values.ts';
import type { ConfigChangeRow } from '../../contract/config-change-row.ts';
import { isoTime } from '../../contract/time.ts';
import { MAX_REPEAT_BYTES } from '../../limits.ts';
import { nanosBetween } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { principalOf } from '../../pipeline/kafka/exchange.ts';
import { apiNameOf, codeName, resourceTypes } from '../../protocol/schema/enums.ts';
import { ConfigWatch, type ListedWrite } from './config-watch.ts';

export interface ChangeRowOptions {
  readonly showSecrets: boolean;
  /** What stands for a secret that the broker doesn't send. */
  readonly withheldValue: string | null;
}

/** Makes the `configChange` rows: the writes and changes that the terminal view lists. Call its methods in the order of the exchanges. */
export class ChangeRows {
  readonly #options: ChangeRowOptions;
  #limit = new MemoryLimit(MAX_REPEAT_BYTES);
  #watch: ConfigWatch;

  constructor(options: ChangeRowOptions) {
    this.#options = options;
    this.#watch = new ConfigWatch({ ...options, listsAll: false }, this.#limit);
  }

  /** Some values are no longer remembered, so a change that only responses show may lack its row. */
  get isLimitReached(): boolean {
    return this.#limit.isReached;
  }

  /** Forgets all values and writes, since the exchanges will come again. */
  beginAgain(): void {
    this.#limit = new MemoryLimit(MAX_REPEAT_BYTES);
    this.#watch = new ConfigWatch({ ...this.#options, listsAll: false }, this.#limit);
  }

  /** As {@link ConfigWatch.offer}. */
  offer(decoded: DecodedExchange): boolean {
    return this.#watch.offer(decoded);
  }

  /** As {@link ConfigWatch.rememberWrite}. */
  rememberWrite(decoded: DecodedExchange): void {
    this.#watch.rememberWrite(decoded);
  }

  /** A row for each selected key of each resource, or one without a key for a resource that has none. */
  *ofWrite(decoded: DecodedExchange, isForwarded: boolean): Generator<ConfigChangeRow> {
    for (const listed of this.#watch.writes(decoded, isForwarded)) {
      const { selectedEdits } = listed.write;
      for (const edit of selectedEdits.length > 0 ? selectedEdits : [null]) yield this.#writeRow(decoded, listed, edit);
    }
  }

  /** A row for each new value of a DescribeConfigs response that no write has a row for. */
  ofResponse(decoded: DecodedExchange): ConfigChangeRow[] {
    const comparison = this.#watch.compare(decoded);
    if (comparison.kind === 'repeat') return [];
    return comparison.differences.filter(needsRow).map((difference) => this.#responseRow(decoded, difference));
  }

  #writeRow(decoded: DecodedExchange, { write, isRepeat }: ListedWrite, edit: ShownEdit | null): ConfigChangeRow {
    const { first, connection, clientId, apiKey } = decoded.exchange;
    const { server, client, proxiedFor = client } = connection;
    return {
      type: 'configChange',
      time: isoTime(first),
      packet: first.number,
      server,
      client: proxiedFor || null,
      clientId: clientId && utf8Text(clientId),
      principal: principalOf(connection, apiKey),
      apiName: apiNameOf(apiKey),
      resourceTypeName: codeName(resourceTypes, write.type),
      resourceName: write.name,
      key: edit?.key ?? null,
      op: edit?.operation.toUpperCase() ?? null,
      oldValue: edit && this.#valueOf(this.#watch.repeats.configBefore(write, edit.key, decoded)),
      value: edit === null || isUnknownOperation(edit.operation) ? null : edit.value,
      isSensitive: edit !== null && this.#watch.isSecret(write, edit.key, decoded),
      result: write.error?.kind ?? 'accepted',
      reason: write.error?.name ?? null,
      isRepeat,
    };
  }

  #responseRow({ exchange }: DecodedExchange, difference: ConfigDifference): ConfigChangeRow {
    const { kind, resourceType, resourceName, key, before, after, seen } = difference;
    return {
      type: 'configChange',
      time: isoTime(seen.answeredAt),
      packet: seen.answeredAt.number,
      server: seen.server,
      client: null,
      clientId: null,
      principal: null,
      apiName: apiNameOf(exchange.apiKey),
      resourceTypeName: codeName(resourceTypes, resourceType),
      resourceName,
      key,
      op: null,
      oldValue: this.#valueOf(before),
      value: this.#valueOf(after),
      isSensitive: Boolean(before?.isSensitive || after?.isSensitive),
      result: kind === 'change' ? 'described' : 'differs',
      reason: null,
      isRepeat: false,
    };
  }

  #valueOf(config: ShownValue | null): string | null {
    return config?.value ?? (config?.isSensitive ? this.#options.withheldValue : null);
  }
}

function needsRow(difference: ConfigDifference): boolean {
  if (difference.isWritten || !hasNewValue(difference)) return false;
  if (difference.kind === 'change') return true;

  // A change may first be seen at another server, unless each broker has the value for itself. In a concatenated file, this may be the older value.
  const isOlder = nanosBetween(difference.seen.answeredAt, difference.since.askedAt) > 0;
  return difference.kind === 'other-server' && !mayDifferByBroker(difference) && !isOlder;
}
