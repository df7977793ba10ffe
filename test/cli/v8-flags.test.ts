import v8 from 'node:v8';
import test from 'ava';
import { setV8Flags } from '../../src/cli/v8-flags.ts';

test('no flags are set under Bun, where that may throw', (t) => {
  Object.assign(process.versions, { bun: '1.3.14' });
  v8.setFlagsFromString = () => {
    throw new Error('not implemented');
  };
  t.notThrows(setV8Flags);
});
