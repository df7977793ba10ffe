import type { Cause } from '../../configs/facts.ts';
import type { CauseMembers, ChangeAuthor, ChangeRow, KnownValue, Redactable, ResourceMembers } from '../../contract/rows.ts';
import { redactedText } from '../../protocol/decode/content.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { apiNames } from '../../protocol/schema/api-keys.ts';
import { isDefaultConfig, type ReportedConfig } from '../../protocol/schema/config-verdicts.ts';
import { codeName, configSources, resourceTypes } from '../../protocol/schema/enums.ts';
import type { PacketNames } from '../../request/instants.ts';
import type { Scope } from '../scope/scope.ts';

/** The options of all queries about configs. */
export interface ConfigOptions {
  readonly packets: PacketNames;
  readonly showSecrets?: boolean;
  readonly scope: Scope;
  /** Leaves out configs that only ever had Kafka's default. */
  readonly onlySet?: boolean;
}

export function resourceMembers({ type, name }: Resource): ResourceMembers {
  return { resourceType: type, resourceTypeName: codeName(resourceTypes, type), resourceName: name };
}

/** The value, or only its length if it is hidden. */
export function redactable(value: string | null, isHidden: boolean): Redactable {
  return isHidden && value !== null ? { value: redactedText(Buffer.byteLength(value)), valueRedacted: true } : { value };
}

export function sourced(resourceType: number, config: ReportedConfig, isHidden: boolean): KnownValue {
  const { value, source } = config;
  const sourceName = source === null ? null : codeName(configSources, source);
  return Object.assign(redactable(value, isHidden), { source, sourceName, isDefault: isDefaultConfig(resourceType, config) });
}

/** The members that repeat the sender of a change's requests, so that a CSV has plain columns for it. */
export function authorOf({ by, inherited }: Pick<ChangeRow, 'by' | 'inherited'>): ChangeAuthor {
  const [first, ...others] = by.length > 0 ? by : inherited;
  const common = (member: keyof ChangeAuthor) => (first && others.every((other) => other[member] === first[member]) ? first[member] : null);
  return { clientId: common('clientId'), principal: common('principal') };
}

/** The requests that caused a change. `isSecret` means that a broker marked the config as sensitive. */
export function causeMembers(
  { by, inherited }: { readonly by: readonly Cause[]; readonly inherited: readonly Cause[] },
  isSecret: boolean,
  { packets, showSecrets, scope }: ConfigOptions,
): Pick<ChangeRow, 'by' | 'inherited'> {
  const { secrecy } = scope.model.configs.history;
  // `Object.assign` is used because objects built by spreading are larger and slower to create.
  const membersOf = ({ write, edit }: Cause): CauseMembers =>
    Object.assign(
      packets.ref(write.sentAt),
      {
        apiName: codeName(apiNames, write.apiKey),
        clientId: write.client.id,
        client: write.endpoint,
        principal: write.principal,
        op: edit.op,
      },
      redactable(edit.value, !showSecrets && (isSecret || secrecy.isSecret(write.resource.type, edit.key))),
    );
  return {
    by: by.map(membersOf),
    inherited: inherited.map((cause) => Object.assign(membersOf(cause), resourceMembers(cause.write.resource), { key: cause.edit.key })),
  };
}
