import test, { type ExecutionContext } from 'ava';
import { connectionFrom } from '../../../helpers/cluster-lab.ts';
import { captureOf } from '../../../helpers/lab.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { offer } from '../../rules/connections/connection-lab.ts';
import { pageOf, textOf } from './page.ts';

const BROKER_HEARTBEAT = 63;

async function connectionsText(t: ExecutionContext, ...apiKeys: number[]): Promise<string> {
  const file = scratchFile(t, 'a.pcap', captureOf(connectionFrom('admin', [offer(...apiKeys)])));
  return textOf(await pageOf(['client', 'admin'], file), 'Connections');
}

test("a controller's listener is named, and not said to lack APIs", async (t) => {
  const text = await connectionsText(t, 1, 18, 32, BROKER_HEARTBEAT);
  t.regex(text, /10\.0\.0\.1:9092 is the controller's listener/);
  t.notRegex(text, /but not/);
});

test('another server is said to lack the basic APIs that it does not offer', async (t) => {
  t.regex(await connectionsText(t, 1, 3, 18, 32), /offers 4 APIs, but not Produce, JoinGroup/);
});
