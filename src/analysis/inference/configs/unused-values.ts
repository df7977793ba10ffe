import { caveatOf } from '../../../configs/caveats.ts';
import type { ConfigChange } from '../../../configs/facts.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { apiKeysOf, PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { CLIENT_METRICS } from '../../../protocol/schema/enums.ts';
import type { Server } from '../../../request/server.ts';
import type { Model } from '../../model/model.ts';

const telemetryApis = [...apiKeysOf('GetTelemetrySubscriptions', 'PushTelemetry')];

/**
 * Why a subscription to client metrics collects nothing; null for other resources. A broker lists the telemetry APIs only if it has a plugin
 * that receives the metrics (KIP-714, `ApiVersionsResponse.filterApis`). A controller never lists them, nor Produce.
 */
export function subscriptionCaveat({ servers }: Model, { type }: Resource, server: Server): string | null {
  const offered = type === CLIENT_METRICS ? servers.of(server).offer?.versions : undefined;
  if (!offered?.has(PRODUCE) || telemetryApis.some((api) => offered.has(api))) return null;
  return 'not used because the broker offers no telemetry APIs, which need a plugin in metric.reporters';
}

/** Why the value that a change set may not count. */
export function caveatOfChange({ resource, key, to, effect, notAfter, server }: ConfigChange, model: Model): string | null {
  if (!to.isSet || effect === 'not-applied') return null;
  const otherEntry = (other: string) => {
    const state = model.configs.valueAt(resource, other, notAfter, server);
    return state === null ? undefined : { ...state, key: other };
  };
  return subscriptionCaveat(model, resource, server) ?? caveatOf(resource, { ...to, key }, otherEntry);
}
