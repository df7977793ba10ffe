import { connectionOnPort } from '../../../helpers/group-lab.ts';
import { describeConfigs, type ScriptedExchange } from '../../../helpers/lab.ts';
import { shareFetch } from '../../../helpers/share-lab.ts';

export const otherClient = (clientId: string, ...script: ScriptedExchange[]) => connectionOnPort(clientId, 10 + clientId.length, script);
export const configured = (key: string, value: string) =>
  otherClient('ops', describeConfigs(0, 'group:workers', [{ key, value, source: 8 }]));

export const acquires = shareFetch(1, { acquires: { from: 0, to: 9, deliveryCount: 1 } });
