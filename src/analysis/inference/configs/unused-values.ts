import type { ConfigChange } from '../../../configs/levels/change.ts';
import { caveatOf } from '../../../configs/wording/caveats.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { apiKeysOf, PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { CLIENT_METRICS } from '../../../protocol/schema/enums.ts';
import type { Server } from '../../../request/server.ts';
import type { Model } from '../../model/model.ts';
import { protocolMismatchOf } from '../groups/ignored-configs.ts';

const telemetryApis = [...apiKeysOf('GetTelemetrySubscriptions', 'PushTelemetry')];

/**
 * Why a subscription to client metrics collects nothing; null for other resources. A broker lists the telemetry APIs only if it has a plugin
 * that receives the metrics (KIP-714, `ApiVersionsResponse.filterApis`).
 */
export function subscriptionCaveat({ servers }: Model, { type }: Resource, server: Server): string | null {
  if (type !== CLIENT_METRICS) return null;
  const offeredApis = servers.of(server).offer?.versions;
  if (!offeredApis) return null;

  // A controller never lists the telemetry APIs. It is recognised by not listing Produce either.
  const isController = !offeredApis.has(PRODUCE);
  if (isController || telemetryApis.some((api) => offeredApis.has(api))) return null;
  return 'not used because the broker offers no telemetry APIs, which need a plugin in metric.reporters';
}

/** Why the members of a group ignore a config that the group had at a time; null if the capture doesn't show that. */
export function protocolCaveat(model: Model, resource: Resource, key: string, server: Server, at: PacketPosition): string | null {
  const mismatch = protocolMismatchOf(model, resource, key, server, at);
  if (mismatch === null) return null;
  return `no effect on the members seen, which use the ${mismatch.ofMembers} protocol; this key is for the ${mismatch.ofKey} protocol`;
}

/** Why brokers may not use the value that a change set; null if no reason is known. */
export function caveatOfChange({ resource, key, to, effect, notAfter, server }: ConfigChange, model: Model): string | null {
  if (!to.isSet || effect === 'not-applied') return null;

  // A caveat can depend on the other configs that the resource had at the time.
  const otherEntry = (otherKey: string) => {
    const state = model.configs.valueAt(resource, otherKey, notAfter, server);
    return state === null ? undefined : { ...state, key: otherKey };
  };
  const resourceCaveat = subscriptionCaveat(model, resource, server) ?? protocolCaveat(model, resource, key, server, notAfter);
  return resourceCaveat ?? caveatOf(resource, { ...to, key }, otherEntry);
}
