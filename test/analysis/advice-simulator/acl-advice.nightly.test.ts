import test from 'ava';
import { CLIENTS, type ClientKind } from './acl-clients.ts';
import { historiesOf } from './acl-histories.ts';
import { brokenLawsIn } from './acl-laws.ts';

const HISTORIES_PER_CLIENT = 1000;

for (const client of Object.keys(CLIENTS) as ClientKind[]) {
  test.serial(`the advice on ACLs and logins keeps its laws in ${HISTORIES_PER_CLIENT} histories of a refused ${client}`, async (t) => {
    t.timeout(30 * 60_000);
    t.deepEqual(await brokenLawsIn(historiesOf(client, HISTORIES_PER_CLIENT)), []);
  });
}
