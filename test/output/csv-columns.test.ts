import test from 'ava';
import { recordSchemas } from '#record-schemas';
import { runCli } from '../helpers/run-cli.ts';

// These rows are printed as they are read, so their columns are fixed lists. The columns of all other rows come from the rows themselves.
for (const [type, ...options] of [['config'], ['record', '--show-records']] as const) {
  test.serial(`CSV has a column for each member that a ${type} row can have in NDJSON`, async (t) => {
    const { stdout } = await runCli(['--rows', type, ...options, '-f', 'csv', 'captures/kafka2.8-franz-v4.pcap']);
    const columns = stdout.slice(0, stdout.indexOf('\r\n')).split(',');

    // The build generates the schemas from the types of the rows.
    const members = Object.keys(recordSchemas[type]?.['properties'] as object);
    t.deepEqual(columns.sort(), members.sort());
  });
}
