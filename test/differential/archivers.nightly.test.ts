// Packs a capture with real programs. kafka-dissect must either read the result, or suggest a command that does.

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { crc32 } from 'node:zlib';
import test, { type ExecutionContext } from 'ava';
import { resolveWord } from '../../src/cli/run/input-files.ts';
import { type ReadPacket, readBytes, readFile } from '../helpers/capture-bytes.ts';
import { linuxTest } from '../helpers/linux.ts';
import { bigEndian, concat, hex, pcapFile } from '../helpers/packets.ts';
import { runScript } from '../helpers/run-cli.ts';
import { scratchFolder } from '../helpers/scratch.ts';

/** Longer than two parts of a split zip archive. Its runs of zeros become more holes than a GNU header and one extension block list. */
const frames = Array.from({ length: 30 }, (_, index) =>
  concat(hex('020000000001 020000000002 0800'), [index], new Uint8Array(index === 0 ? 50 : 9000)),
);
const capture = pcapFile(frames);
/** ERF records: time, type (Ethernet), flags, record length, loss counter, wire length and padding, then the frame. */
const erfCapture = concat(
  ...frames.flatMap((frame) => [
    hex('00000000 9c5e0c6b 02 04'),
    bigEndian(18 + frame.length, 2),
    bigEndian(frame.length, 4),
    [0, 0],
    frame,
  ]),
);

const dataOf = (packets: readonly ReadPacket[]) => packets.map(({ data }) => data);
const expected = frames.map((frame) => Buffer.from(frame).toString('hex'));

/** Declares a test that is skipped unless the programs are installed. */
function testWith(programs: string, title: string, implementation: (t: ExecutionContext) => Promise<void>): void {
  const folders = process.env['PATH']?.split(delimiter) ?? [];
  const missing = programs.split(' ').find((program) => !folders.some((folder) => existsSync(join(folder, program))));
  if (missing === undefined) linuxTest(title, implementation);
  else test.skip(`${title} (needs ${missing})`, implementation);
}

/** Runs a script in a folder with a.log, k.pcap and z.log, and with the formats that no installed program writes. Returns that folder. */
async function pack(t: ExecutionContext, script: string): Promise<string> {
  const folder = scratchFolder(t);
  const files = { 'a.log': Buffer.from('started\n'.repeat(40)), 'k.pcap': capture, 'z.log': Buffer.from('stopped\n') };
  for (const [name, bytes] of Object.entries(files)) writeFileSync(join(folder, name), bytes);
  writeFileSync(join(folder, 'stored.rar'), rarArchive(files));
  writeFileSync(join(folder, 'k.erf'), erfCapture);
  await run(t, script, folder);
  return folder;
}

async function run(t: ExecutionContext, script: string, folder: string): Promise<void> {
  const { code, stderr } = await runScript(`set -e -o pipefail\n${script}`, { GNUPGHOME: folder, UNZIP: '-P secret' }, folder);
  t.is(code, 0, `${script}\n${stderr}`);
}

/** An uncompressed archive of RAR 4, which no free program writes: the marker, the archive header, and a header before each file. */
function rarArchive(files: Record<string, Uint8Array>): Uint8Array {
  const little = (value: number, bytes: number) => Array.from({ length: bytes }, (_, at) => (value >>> (8 * at)) & 0xff);
  const block = (type: number, flags: number, fields: Uint8Array) => {
    const rest = concat([type], little(flags, 2), little(7 + fields.length, 2), fields);
    return concat(little(crc32(rest), 2), rest);
  };
  const entries = Object.entries(files).flatMap(([name, bytes]) => {
    const [size, unix, time, versionAndMethod] = [little(bytes.length, 4), [3], hex('00002150'), [20, 0x30]];
    const fields = [size, size, unix, little(crc32(bytes), 4), time, versionAndMethod, little(name.length, 2), little(0o100644, 4)];
    return [block(0x74, 0x8000, concat(...fields, Buffer.from(name))), bytes];
  });
  return concat(hex('526172211a0700'), block(0x73, 0, new Uint8Array(6)), ...entries);
}

const ALL = 'a.log k.pcap z.log';
/** The last test fails if the file system made no holes. */
const sparse = (tar: string) =>
  `truncate -s 1G a.log; cp --sparse=always k.pcap s.pcap; ${tar} -cf out a.log s.pcap z.log; [ $(wc -c < out) -lt ${capture.length} ]`;

/** The programs, a script that writes `out`, and how many times that holds the capture. */
const readable: readonly (readonly [programs: string, script: string, copies?: number])[] = [
  ['tar', sparse('tar -S --format=gnu')],
  ...['0.0', '0.1', '1.0'].map((version) => ['tar', sparse(`tar --format=pax --sparse-version=${version}`)] as const),
  ['bsdtar', sparse('bsdtar')],
  ['tar', `tar -cf 1 ${ALL}; tar -b 1 -V label -cf 2 ${ALL}; cat 1 2 1 > out`, 3],
  ['tar zstd', `tar -c ${ALL} | zstd > 1; cat 1 1 > out`, 2],
  ['zip', `mkdir d; touch d/empty; zip -r - d ${ALL} | cat > out`],
  ['zip', `zip -0 - ${ALL} | cat > 1.zip; zip -0 - 1.zip k.pcap | cat > out`, 2],
  ['zip', 'zip -fz 1.zip k.pcap; echo comment | zip -z 1.zip; cat 1.zip 1.zip > out', 2],
  ['zip', `zip -s 64k 1.zip ${ALL}; mv 1.zip out`],
  ['bsdtar', `bsdtar --format=zip --options zip:compression=store,zip:zip64 -cf - ${ALL} > out`],
];
for (const [programs, script, copies = 1] of readable) {
  testWith(programs, `reads what this writes: ${script}`, async (t) => {
    const path = join(await pack(t, script), 'out');
    for (const { packets, diagnostics } of [await readFile(path), await readBytes(readFileSync(path), [], 4096)]) {
      t.deepEqual(dataOf(packets).sort(), Array(copies).fill(expected).flat().sort());
      t.deepEqual(
        diagnostics.filter(({ code }) => code !== 'record-suspicious'),
        [],
      );
    }
  });
}

const SPLIT = `zip -0 -s 64k NAME.zip ${ALL}`;
const GPG =
  "printf 'batch\\npinentry-mode loopback\\npassphrase secret\\nno-autostart\\nno-symkey-cache\\ns2k-count 65536\\n' > gpg.conf; gpg -c -o FILE";
const EDITCAP_FORMATS = ['snoop', 'netmon2', 'ngsniffer', 'nettl', 'commview-ncf', '5views', 'lanalyzer', 'visual'];

/** The programs, a script that writes files with the names that messages use, what the message must say, and the file to open. */
const advised: readonly (readonly [programs: string, script: string, cause: string, file?: string])[] = [
  ['7z', `7z a 1.7z ${ALL}; mv 1.7z FILE`, 'a 7z archive'],
  ['7z', `7z a -mm=Deflate64 1.zip ${ALL}; mv 1.zip FILE`, 'method 9'],
  ['7z', `7z a -mem=AES256 -psecret 1.zip ${ALL}; mv 1.zip FILE`, 'it is encrypted'],
  ['7z gcab', `gcab -c FILE ${ALL}`, 'cabinet'],
  ['unrar', 'mv stored.rar FILE', 'a rar archive'],
  ['zip unzip', `zip -P secret - ${ALL} | cat > FILE`, 'it is encrypted'],
  ...['z01', 'z02', 'zip'].map((part) => ['zip', SPLIT, 'split zip', `NAME.${part}`] as const),
  ['tar', `tar -cM -L 200 -f VOLUME1 -f VOLUME2 ${ALL}`, 'earlier volume', 'VOLUME2'],
  ['split', 'gzip < k.pcap | split -b 300 - PART', 'a split one', 'PARTab'],
  ...['bzip2', 'xz', 'lz4', 'lzip', 'lzop'].map((program) => [program, `tar -c ${ALL} | ${program} > FILE`, program] as const),
  ['xz', 'xz --format=lzma < k.pcap > FILE', 'lzma'],
  ['compress', 'compress < k.pcap > FILE', 'compress'],
  ['gpg', `${GPG} k.pcap`, 'gpg'],
  ['gpg', `${GPG} --armor k.pcap`, 'gpg'],
  ['age', 'age-keygen -o KEY; age -e -i KEY -o FILE k.pcap', 'age'],
  ['base64', 'base64 k.pcap > FILE', 'base64'],
  ['xxd', 'xxd k.pcap > IN', 'xxd', 'IN'],
  ['xxd', 'xxd -p k.pcap > IN', 'hexadecimal', 'IN'],
  ['uudecode', 'uuencode k.pcap k.pcap > IN', 'uuencoded', 'IN'],
  ['editcap', 'mv k.erf IN', 'ERF', 'IN'],
  ...EDITCAP_FORMATS.map((format) => ['editcap', `editcap -F ${format} k.pcap IN`, 'editcap', 'IN'] as const),
];

/** Stands in for kafka-dissect in a suggested command: saves its input as OUT, or links OUT to the folder that it is given. */
const SAVE_INPUT = 'kafka-dissect() { if [ "$1" = - ]; then cat > OUT; else ln -s "$1" OUT; fi; }';

for (const [programs, script, cause, file = 'FILE'] of advised) {
  testWith(programs, `suggests a command that reads ${file} after: ${script}`, async (t) => {
    const folder = await pack(t, `${script}; rm ${ALL}`);
    const { diagnostics } = await readFile(join(folder, file));
    const message = diagnostics.map((each) => each.message).find((text) => text.includes(cause)) ?? '';
    const [, command = ''] = /.*; (?:a split one by |to [a-z ]+, run: )?(.*(?:kafka-dissect \S+|\bOUT(?: IN)?))/.exec(message) ?? [];
    t.not(command, '', JSON.stringify(diagnostics));
    // 7z reads the password from its standard input.
    await run(t, `${SAVE_INPUT}\n{ ${command.replace('PART..', 'PART*')}; } <<< secret`, folder);
    const { captures } = await resolveWord(join(folder, 'OUT'));
    t.is(captures.length, 1);
    const result = await readFile(captures[0]?.name ?? '');
    t.deepEqual(dataOf(result.packets), expected);
    t.deepEqual(
      result.diagnostics.filter(({ code }) => code !== 'record-suspicious'),
      [],
    );
  });
}
