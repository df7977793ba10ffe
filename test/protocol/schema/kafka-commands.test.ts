import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import test from 'ava';
import { addAclCommand } from '../../../src/protocol/schema/acl-commands.ts';
import { commandLine } from '../../../src/protocol/schema/kafka-commands.ts';

/** The name of one of Kafka's tools, followed by an option or a subcommand. */
const COMMAND_LINE = /\bkafka-(?!dissect|ui\b)[a-z-]+(?:\.sh)? (?:--[a-z]|describe\b|list\b|format\b|find-hanging\b)/;
const COMMENT = /^\s*(?:\/\/|\/?\*)/;

test("command lines of Kafka's tools are written only in the modules whose lines the live test runs", (t) => {
  const files = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((file) => /\.tsx?$/.test(file));
  const hasCommandLine = (file: string) =>
    readFileSync(join('src', file), 'utf8')
      .split('\n')
      .some((line) => COMMAND_LINE.test(line) && !COMMENT.test(line));

  t.deepEqual(
    files.filter(hasCommandLine).map((file) => basename(file)),
    ['acl-commands.ts', 'kafka-commands.ts', 'quota-commands.ts'],
  );
});

for (const [operation, argument] of [
  ['READ', 'READ'],
  ['DESCRIBE_CONFIGS', 'DescribeConfigs'],
  ['TWO_PHASE_COMMIT', 'TwoPhaseCommit'],
] as const)
  test(`kafka-acls is given the operation ${operation} as ${argument}`, (t) => {
    t.is(
      commandLine(addAclCommand({ permission: 'ALLOW', operation, host: '*', isPrefixed: false }, 'CLUSTER')),
      `kafka-acls --bootstrap-server BROKER --add --allow-principal User:NAME --operation ${argument} --cluster`,
    );
  });
