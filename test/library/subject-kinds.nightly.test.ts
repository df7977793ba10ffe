import { readdirSync } from 'node:fs';
import test from 'ava';
import { groupBy, unique } from '../../src/base/collections.ts';
import { describeAnswer } from '../../src/library/describe.ts';
import { observe } from '../../src/library/reading.ts';
import { kindsPass, mayNameBroker } from '../../src/library/subject-kinds.ts';

const FOLDER = 'test/data/findings';
const recordings = readdirSync(FOLDER).filter((file) => /\.pcap(\.gz|\.zst)?$/.test(file));

for (const recording of recordings) {
  test.serial(`the quick lookup finds the same kinds as describe in ${recording}`, async (t) => {
    const file = `${FOLDER}/${recording}`;
    const answer = describeAnswer([file], {}, true);
    const subjects = answer.names(await observe([file], {}, answer));
    t.true(subjects.every(({ kind, name }) => kind !== 'broker' || mayNameBroker(name)));

    const byName = groupBy(subjects, ({ name }) => name);
    const names = [...byName.keys(), 'no-such-name', '__cluster_metadata'].filter((name) => !mayNameBroker(name));
    const kindsOf = (name: string) => unique(byName.get(name) ?? [], ({ kind }) => kind).toSorted();

    // With only a topic to look for, Produce and Fetch are skipped.
    const firstTopic = names.filter((name) => kindsOf(name).includes('topic')).slice(0, 1);
    for (const wanted of [names, firstTopic]) {
      const pass = kindsPass(wanted);
      const found = pass.kinds(await observe([file], {}, pass));
      for (const [index, name] of wanted.entries()) {
        const kinds = found[index];
        if (kinds) t.deepEqual(kinds.toSorted(), kindsOf(name), name);
        else
          t.deepEqual(
            kindsOf(name).filter((kind) => kind !== 'topic'),
            [],
            `${name} is left undecided`,
          );
      }
    }
  });
}
