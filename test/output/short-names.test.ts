import test from 'ava';
import { ShortNames } from '../../src/output/short-names.ts';
import { columnsOf } from '../../src/output/text.ts';

const patterns = [
  'payments-service-StreamThread-#-producer',
  '#-payments-service-consumer',
  'prod.payments.#.transaction-events.v2',
  '顧客顧客顧客#顧客顧客顧客顧客',
];

for (const pattern of patterns) {
  test(`names like ${pattern} stay distinct, and keep their short form`, (t) => {
    const names = new ShortNames();
    const shorten = () => ['1', '2', '3', '12'].map((part) => names.name(pattern.replace('#', part), 15));
    const short = shorten();
    t.is(new Set(short).size, 4, short.join());
    t.true(short.every((name) => columnsOf(name) <= 15));
    t.deepEqual(shorten(), short);
  });
}
