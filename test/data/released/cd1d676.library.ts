// A program written against the library as cd1d676 offered it: it must go on compiling in strict mode, and printing the same.
import { type BrokerValue, dissect } from 'kafka-dissect';

const capture = 'test/data/released/captures/scripted/request-lost.pcap.gz';
for await (const { status, request, fittingVersions } of dissect(capture)) console.log(status, request === null, fittingVersions?.length ?? 0);

const brokersOf = (values: readonly BrokerValue[]): string[] => values.map(({ broker }) => broker);
console.log(brokersOf([]).length);
