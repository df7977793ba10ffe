import { readdirSync } from 'node:fs';
import test from 'ava';
import { sweep } from '../../helpers/sweep.ts';
import { inputOf } from '../rules/scene.ts';
import { scenes } from '../rules/scenes.ts';
import { violations } from './properties.ts';

for (const { code, about, trigger } of sweep(scenes)) {
  test.serial(`filters keep ${code} and every fact: ${about}`, async (t) => t.deepEqual(await violations(inputOf(trigger)), []));
}

for (const folder of ['captures', 'test/data/cluster']) {
  for (const file of sweep(readdirSync(folder).filter((name) => /\.pcap(ng)?(\.gz)?$/.test(name)))) {
    test.serial(`filters keep the findings and facts of ${file}`, async (t) => t.deepEqual(await violations(`${folder}/${file}`, 3), []));
  }
}
