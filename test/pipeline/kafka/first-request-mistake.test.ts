import test, { type ExecutionContext } from 'ava';
import { captureOf, type Raw } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';

const hex = (text: string) => Buffer.from(text).toString('hex');
const ID = hex('my-producer');
/** The header's tagged fields, and the body of ApiVersions v3. */
const REST = `00 0a${hex('home-made')} 04${hex('0.1')} 00`;

/** The warning about a connection on which the client sends these segments, given in hex. */
async function warningFor(t: ExecutionContext, segments: readonly string[], handshake = true): Promise<string> {
  const script = segments.map((each, at): Raw => ({ at, from: 'client', bytes: Buffer.from(each.replaceAll(' ', ''), 'hex') }));
  const { stderr } = await runCli(['--verbose', scratchFile(t, 'first.pcap', captureOf({ script, handshake }))]);
  return /not-kafka: .*(?=, \S+ → )/.exec(stderr)?.[0] ?? stderr;
}

const mistakes = [
  ['ApiVersions v3 without a size prefix', [`0012 0003 00000001 000b${ID} ${REST}`]],
  ['ApiVersions v0 without a size prefix', ['0012 0000 00000001 ffff']],
  ['Metadata v1 without a size prefix', [`0003 0001 00000001 000b${ID} ffffffff`]],
  ['ApiVersions v3 with a little-endian size prefix', [`25000000 0012 0003 00000001 000b${ID} ${REST}`]],
  ['ApiVersions v0 with a little-endian size prefix and header', [`15000000 1200 0000 01000000 0b00${ID}`]],
  ['ApiVersions v3 whose header has the client id as a compact string', ['00000024', `0012 0003 00000001 0c${ID} ${REST}`]],
  ['ApiVersions v3 whose header gives the length of the client id as an int32', [`00000027 0012 0003 00000001 0000000b${ID} ${REST}`]],
  ['ApiVersions v0 with a malformed header', [`00000013 0012 0000 00000001 ${ID}`]],
] as const;

for (const [expected, segments] of mistakes) {
  test(`recognises a first request for ${expected}`, async (t) => {
    t.is(await warningFor(t, segments), `not-kafka: not Kafka: the first bytes look like a request for ${expected}`);
  });
}

const otherProtocols = {
  PostgreSQL: `00000017 00030000 ${hex('user\0postgres\0\0')}`,
  "PostgreSQL's request for TLS": '00000008 04d2162f',
  Modbus: '0001 0000 0006 01 03 0000 000a',
  'DNS over TCP': `001d 0003 0100 0001 0000 0000 0000 07${hex('example')} 03${hex('com')} 00 0001 0001`,
  MongoDB: `2a000000 01000000 00000000 dd070000 00000000 00 10000000 10${hex('hello\0')} 01000000 00`,
  Pulsar: `00000016 00000012 0802 120e 0a0a${hex('Pulsar 3.0')} 2013`,
  Thrift: `00000011 80010001 00000004${hex('ping')} 00000001 00`,
  MQTT: `1012 0004${hex('MQTT')} 04 02 003c 0006${hex('sensor')}`,
  Redis: hex('*1\r\n$4\r\nPING\r\n'),
  'text after a length': `0000000c ${hex('hello, world')}`,
};

for (const [name, bytes] of Object.entries(otherProtocols)) {
  test(`doesn't take ${name} for a mistaken first request`, async (t) => {
    const warning = await warningFor(t, [bytes]);

    t.regex(warning, /^not-kafka/);
    t.notRegex(warning, /look like/);
  });
}

test("doesn't look for a mistake in a connection that began before the capture", async (t) => {
  t.notRegex(await warningFor(t, mistakes[0][1], false), /look like/);
});

for (const [name, advice] of [
  ['first-no-size', /without a size prefix.* Do: .*big-endian int32/],
  ['first-compact-id', /compact string.* Do: .*int16 length/],
] as const) {
  test(`summary of ${name} advises correcting the client, not capturing again`, async (t) => {
    const { stdout } = await runCli(['summary', '-f', 'table', `test/data/malformed/${name}.pcap.gz`]);

    t.regex(stdout, advice);
    t.notRegex(stdout, /capture again/i);
  });
}
