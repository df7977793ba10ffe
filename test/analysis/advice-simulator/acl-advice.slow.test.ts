import test from 'ava';
import { sweep } from '../../helpers/sweep.ts';
import { CLIENTS, type ClientKind } from './acl-clients.ts';
import { historiesOf } from './acl-histories.ts';
import { brokenLawsIn } from './acl-laws.ts';

/** The nightly test has many more. */
const HISTORIES_PER_CLIENT = 20;

for (const client of Object.keys(CLIENTS) as ClientKind[]) {
  test.serial(`the advice on ACLs and logins keeps its laws for a refused ${client}`, async (t) => {
    t.deepEqual(await brokenLawsIn(sweep(historiesOf(client, HISTORIES_PER_CLIENT))), []);
  });
}
