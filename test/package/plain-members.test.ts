import { runInNewContext } from 'node:vm';
import test from 'ava';
import { parseAst } from 'rolldown/parseAst';
import { withPlainMembers } from '../../tools/plain-members.ts';
import { runCli, spawnCli } from '../helpers/run-cli.ts';

const plain = (code: string) => withPlainMembers(code, parseAst(code));

test('a class with plain members behaves as before, also where a subclass has the same private name', (t) => {
  const code = `
    class Base { #count = 1; #label; constructor() { this.#label = '→ #count'; } #next() { return ++this.#count; } base() { return this.#label + this.#next(); } }
    class Derived extends Base { #count = 10; own(other) { return other?.#count; } }
    const one = new Derived();
    [one.base(), one.own(one)];`;
  t.notRegex(plain(code), /\.#/);
  t.is(plain(code).split('\n').length, code.split('\n').length);
  t.deepEqual(Array.from(runInNewContext(plain(code))), ['→ #count2', 10]);
});

test('private fields stay out of JSON', (t) => {
  const code = `
    class Base { #self = this; id = 1; }
    class Derived extends Base { #other = this; name = 'a'; }
    class Named { toJSON() { return 'named'; } }
    class Sub extends Named { #self = this; }
    JSON.stringify([new Derived(), new Sub()]);`;
  t.is(runInNewContext(plain(code)), runInNewContext(code));
});

test('a test for a private member fails the build', (t) => {
  t.throws(() => plain('class A { #a = 1; static is(x) { return #a in x; } }'), { message: /not supported/ });
});

for (const command of ['summary', 'traffic', 'trace', 'timeline'])
  test(`the bundle prints the same ${command} as the unbundled code`, async (t) => {
    const args = [command, '-q', '-f', 'ndjson', 'captures/incident-max-message-bytes.pcap.gz'];
    t.is((await spawnCli(args)).stdout, (await runCli(args)).stdout);
  });
