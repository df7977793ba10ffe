// A program written against the library as e5e4d8e offered it: it must go on compiling in strict mode, and printing the same.
import { type CaptureFile, type Provenance, type ConflictingRead, type HeaderMembers, type ReplyTime, summary } from 'kafka-dissect';

export type Exported = [ConflictingRead, HeaderMembers, ReplyTime];

const rows = await summary('captures/incident-orders-retention.pcap.gz');
const made: Provenance | undefined = rows.find((row) => row.type === 'capture');
const files: readonly CaptureFile[] = made?.files ?? [];
console.log(typeof made?.version, made?.filter, files.map((file) => file.bytes));
const [finding] = rows.filter((row) => row.type === 'finding');
console.log(finding?.code, typeof finding?.cause, typeof finding?.advice, finding !== undefined && 'probableCause' in finding);
