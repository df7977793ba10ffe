// Builds the fields that several kinds of output rows about configs have in common.

import type { Cause } from '../../../../configs/levels/change.ts';
import type { CauseMembers, ChangeAuthor, ChangeRow, KnownValue, Redactable, ResourceMembers } from '../../../../contract/rows.ts';
import { redactedText } from '../../../../protocol/decode/content.ts';
import type { Resource } from '../../../../protocol/decode/resources.ts';
import { isDefaultConfig, type ReportedConfig } from '../../../../protocol/schema/config-verdicts.ts';
import { apiNameOf, codeName, configSources, resourceTypes } from '../../../../protocol/schema/enums.ts';
import type { PacketNames } from '../../../../request/instants.ts';
import type { Scope } from '../../../scope/scope.ts';

/** The options of all queries about configs. */
export interface ConfigOptions {
  readonly packets: PacketNames;
  readonly showSecrets?: boolean;
  readonly scope: Scope;
  /** Leaves out configs that only ever had Kafka's default. */
  readonly onlySet?: boolean;
}

export function resourceRowFields({ type, name }: Resource): ResourceMembers {
  return { resourceType: type, resourceTypeName: codeName(resourceTypes, type), resourceName: name };
}

/** The value, or only its length if it is hidden. */
export function redactable(value: string | null, isHidden: boolean): Redactable {
  return isHidden && value !== null ? { value: redactedText(Buffer.byteLength(value)), valueRedacted: true } : { value };
}

/** A config's value and source, as fields of a row. */
export function sourcedValue(resourceType: number, config: ReportedConfig, isHidden: boolean): KnownValue {
  const { value, source } = config;
  const sourceName = source === null ? null : codeName(configSources, source);
  return Object.assign(redactable(value, isHidden), { source, sourceName, isDefault: isDefaultConfig(resourceType, config) });
}

/**
 * The client id and the principal behind a change, as plain columns for CSV. They come from the requests that altered the config itself
 * (`by`), or else from those that altered the default which the config follows (`inherited`).
 */
export function authorOf({ by, inherited }: Pick<ChangeRow, 'by' | 'inherited'>): ChangeAuthor {
  const requests = by.length > 0 ? by : inherited;
  return {
    clientId: commonValue(requests.map(({ clientId }) => clientId)),
    principal: commonValue(requests.map(({ principal }) => principal)),
  };
}

/** Null if there are no values, or if they differ. */
function commonValue(values: readonly (string | null)[]): string | null {
  const first = values[0] ?? null;
  return values.every((value) => value === first) ? first : null;
}

/**
 * The requests that caused a change: `by` altered the config itself, and `inherited` a default that it follows. `isSecret` means that a
 * broker marked the config as sensitive.
 */
export function causeRowFields(
  { by, inherited }: { readonly by: readonly Cause[]; readonly inherited: readonly Cause[] },
  isSecret: boolean,
  { packets, showSecrets, scope }: ConfigOptions,
): Pick<ChangeRow, 'by' | 'inherited'> {
  const { secrecy } = scope.model.configs.history;
  const membersOf = ({ write, edit }: Cause): CauseMembers => {
    const isHidden = !showSecrets && (isSecret || secrecy.isSecret(write.resource.type, edit.key));
    const request = {
      apiName: apiNameOf(write.apiKey),
      clientId: write.client.id,
      client: write.endpoint,
      principal: write.principal,
      op: edit.op,
    };
    // `Object.assign` is used because objects built by spreading are larger and slower to create.
    return Object.assign(packets.ref(write.sentAt), request, redactable(edit.value, isHidden));
  };

  return {
    by: by.map(membersOf),
    inherited: inherited.map((cause) => Object.assign(membersOf(cause), resourceRowFields(cause.write.resource), { key: cause.edit.key })),
  };
}
