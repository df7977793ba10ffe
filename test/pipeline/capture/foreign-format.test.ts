import test from 'ava';
import { CaptureError } from '../../../src/errors.ts';
import { readBytes } from '../../helpers/capture-bytes.ts';
import { concat, hex, pcapFile } from '../../helpers/packets.ts';
import { PcapngWriter } from '../../helpers/pcapng.ts';

const text = (...lines: string[]) => Buffer.from(lines.join('\n'));
const wide = (content: string) => Buffer.from(`\ufeff${content}`, 'utf16le');
const capture = Buffer.from(pcapFile([new Uint8Array(60)]));
const writer = new PcapngWriter();
const pcapng = Buffer.from(concat(writer.section(), writer.interface(), writer.enhanced([1, 2, 3])));
/** As PowerShell before 7.4 redirects: text, line by line. */
const redirected = (bytes: Buffer, mark = '') => Buffer.from(mark + bytes.toString().replaceAll(/\r\n|\r|\n/g, '\r\n'));

const PRINTED = '17:19:24.099652 IP 127.0.0.1.50012 > 127.0.0.1.29041: Flags [S], seq 2512747774, win 65495, length 0\n';
const HEX_ROW = '\t0x0000:  4500 003c 0001 4000 4006 3cb9 7f00 0001';

/** Each begins as the program named writes it. */
const foreign: readonly (readonly [what: string, bytes: Uint8Array, says: RegExp])[] = [
  ['nothing', hex(''), /^the file is empty; pcap and pcapng captures are read/],
  ['three bytes', hex('d4c3b2'), /^the file has only 3 bytes/],
  [
    'noise',
    hex('00112233'),
    /^this is an unknown format \(it begins with the bytes 00112233\).*; a split one by cat PART\.\. \| kafka-dissect -$/,
  ],
  ['bzip2', hex('425a6839314159'), /^this is a bzip2 file; bzip2 -dc FILE \| kafka-dissect - reads what is in it$/],
  ['xz', hex('fd377a585a0000'), /xz -dc FILE \|/],
  ['lz4', hex('04224d186440'), /lz4 -dc FILE \|/],
  ['a file that gpg encrypted for a key', hex('85010c03a1b2c3d4'), /^this is a file encrypted by gpg; gpg -d FILE \|/],
  ['a file that gpg encrypted by a password', hex('8c0d040903'), /gpg -d FILE \|/],
  ['a file that gpg encrypted as text', text('-----BEGIN PGP MESSAGE-----', '', 'hQEMA'), /gpg -d FILE \|/],
  ['a file that age encrypted', text('age-encryption.org/v1', '-> X25519 a', '\0'), /age -d -i KEY FILE \|/],
  ['a file that openssl encrypted', text('Salted__\0\x01'), /encrypted by openssl; decrypt it first/],
  ['OmniPeek', hex('7f76657200000b'), /^this is an OmniPeek capture; editcap/],
  ['CommView', hex('4a004a0000ea070b1d11131844850100'), /^this is a CommView capture; editcap -F pcap -T ether IN OUT/],
  ['CommView in its later form', hex('4a000000ea070b1d1113184485010000'), /^this is a CommView capture; editcap -F pcap -T ether IN OUT/],
  ['5View', hex('aaaaaaaa200000000000010018000000'), /^this is a capture of 5View; editcap/],
  ['Visual Networks', hex('05564e46260000009c5e0c6b0600ffff'), /^this is a Visual Networks capture; editcap/],
  ['Observer', text('ObserverPktBufferVersion=15.00\0'), /^this is an Observer capture; editcap/],
  ['NetScaler', concat(hex('0101400000000000'), text('NetScaler V20 Performance Data\0')), /-traceformat PCAP records one that is read$/],
  ['a log segment', concat(hex('0000000000000000 00000045 00000000 02')), /^this is a Kafka log segment.*kafka-dump-log --files/],
  ["Docker's API", concat(hex('0100000000000400'), capture), /^this is a stream of Docker's API; docker exec/],
  [
    'what Wireshark saves of a stream',
    hex('0000000d 0020 0004 00000001 0003 61646d'),
    /^this is the raw byte stream of a Kafka client, without the packets/,
  ],
  ['snoop', hex('736e6f6f700000000000000200000004'), /^this is a snoop capture; editcap -F pcap IN OUT/],
  ['iptrace', text('iptrace 2.0'), /AIX; editcap -F pcap -T ether IN OUT/],
  ['nettl', hex('545200640000000000000080'), /HP-UX; editcap/],
  ['netsh trace', hex(`000001000006000000060000${'00'.repeat(60)}`), /^this is a Windows event trace log; pktmon etl2pcap/],
  ['ERF', hex(`000000809c5e0c6b020400140000000400000000000000819c5e0c6b0204001400000004aabbccdd`), /^this is an ERF capture/],
  ['tcpdump without -w', text(PRINTED), /^this is what tcpdump printed, without the packets; .* -w FILE$/],
  ['tcpdump without -w, behind its messages', text('listening on eth0, link-type EN10MB (Ethernet)', PRINTED), /what tcpdump printed/],
  ['tcpdump -X', text(PRINTED, `${HEX_ROW}  E..<.a@.@......d`), /^this is what tcpdump printed, with the packets in hex; .* decode FILE/],
  ['tcpdump -x in PowerShell', wide(PRINTED + HEX_ROW), /with the packets in hex/],
  ['tcpdump -x, quoted in a bug report', text('We saw this:', `> ${PRINTED}> ${HEX_ROW}`), /with the packets in hex/],
  ['tcpdump -A', text(PRINTED, 'E..<.a@.@......d'), /without the packets/],
  [
    'tshark -P -x',
    text('    1   0.000000 127.0.0.1 → 127.0.0.1 TCP 74', '', '0000  00 00 00 00 00 00 00 00 00 00 00 00 08 00 45 00   ..............E.'),
    /^this is a hex dump; .* decode FILE/,
  ],
  ['tcpdump without -w in PowerShell', wide(PRINTED), /what tcpdump printed/],
  [
    'tshark without -w',
    text('    1 0.000000000    127.0.0.1 → 127.0.0.1    TCP 74 50012 → 29041 [SYN] Seq=0'),
    /^this is a list of packets/,
  ],
  ['tshark -x', text('0000  00 00 00 00 00 00 00 00 00 00 00 00 08 00 45 00   ..............E.'), /^this is a hex dump; text2pcap IN OUT/],
  ['tshark -T json', text('[', '  {', '    "_index": "packets-2026-11-29",'), /^this is JSON output of tshark/],
  ['tshark -T pdml', text('<?xml version="1.0" encoding="utf-8"?>', '<pdml version="0">'), /^this is PDML/],
  [
    'hexdump -C',
    text('00000000  d4 c3 b2 a1 02 00 04 00  00 00 00 00 00 00 00 00  |................|'),
    /printed by hexdump or od.*base64/,
  ],
  ['hexdump', text('0000000 c3d4 a1b2 0002 0004 0000 0000 0000 0000'), /printed by hexdump or od/],
  ['od', text('0000000 0a 0d 0d 0a 1c 00 00 00 4d 3c 2b 1a'), /printed by hexdump or od/],
  ['tcpdump -t', text('IP 127.0.0.1.50012 > 127.0.0.1.29041: Flags [S], seq 2512747774, length 0'), /what tcpdump printed/],
  ['tshark -V', text('Frame 1: 74 bytes on wire (592 bits), 74 bytes captured (592 bits)'), /^this is a list of packets/],
  ['xxd', text('00000000: d4c3 b2a1 0200 0400 0000 0000 0000 0000  ................'), /xxd -r IN OUT/],
  ['xxd -p', text(capture.toString('hex')), /xxd -r -p IN OUT/],
  ['base64', text(capture.toString('base64')), /^this is a capture in base64; base64 -d FILE \| kafka-dissect - reads it$/],
  ['an e-mail', text('Received: from mail.example', 'Subject: the capture'), /^this is an e-mail; save what is attached to it$/],
  ['uuencode', text('begin 644 kafka.pcap', 'MU,.RH0'), /uudecode -o OUT IN/],
  ['a web page', text('<!DOCTYPE html>', '<html><head><title>Log in</title>'), /^this is a web page/],
  ['a Git LFS pointer', text('version https://git-lfs.github.com/spec/v1'), /git lfs pull/],
  ['a key log', text('CLIENT_RANDOM 00 11'), /--keylog FILE/],
  ['its own output', text('{"type":"exchange","schemaVersion":1'), /^this is what kafka-dissect printed/],
  ['what tcpdump could not do', text("tcpdump: eth0: You don't have permission"), /begins with "tcpdump: eth0: You don't have permission"/],
  [
    'a capture through PowerShell',
    wide(capture.toString('latin1')),
    /^this is a capture that Windows PowerShell took for text.*name the file instead of piping it in/,
  ],
  ['a capture written as UTF-8', Buffer.from(capture.toString('utf8')), /^this is a capture that a program took for text/],
  ['a capture written as UTF-8 with a mark', redirected(capture, '\ufeff'), /^this is a capture that a program took for text/],
  ['a pcapng written as UTF-8', redirected(pcapng), /^this is a capture that a program took for text/],
  [
    'a pcapng that FTP took for text',
    Buffer.from(pcapng.toString('latin1').replaceAll('\r\n', '\n'), 'latin1'),
    /^this is a pcapng capture that lost its CRs.*copy it again, in binary mode$/,
  ],
];
for (const [what, bytes, says] of foreign) {
  test(`refuses ${what} by name, with advice`, async (t) => {
    const error = await t.throwsAsync(readBytes(bytes, [], 4096), { instanceOf: CaptureError });
    t.regex(error?.reason ?? '', says);
  });
}
