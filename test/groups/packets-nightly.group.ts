import { load } from './load.ts';

await load('packets-nightly');
