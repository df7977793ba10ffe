import { testAdvice } from '../advice-cases.ts';

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;

testAdvice([
  ['records-duplicated', 'names what idempotence needs', /^the retry is/, /enable.idempotence=true.* "writer".* acks=all/],
  ['records-lost', 'is about elections with acks=all', /^the new leader/, /unclean.leader.election.enable/, /acks=all/],
  ['records-lost', 'begins with acks=all, and warns of resending', /^records that were/, /^Set acks=all.* "writer".* only if.* repeated/],
  [
    'records-lost',
    'blames no config for a forced election',
    recording('sequence-error-stops-a-producer'),
    /last leader instead of forcing/,
    /enable/,
  ],
  ['timestamps-skewed', 'names the wrong unit', /^seconds, and retention/, /instead of seconds/, /clock/],
  ['timestamps-skewed', 'is about clocks if the unit is right', /^over a day/, /clocks/, /milliseconds/],
  ['transaction-timed-out', 'names both timeouts', /^transactions v2 with/, /"job".* transaction.timeout.ms.* transaction.max.timeout.ms/],
]);
