import { load } from './load.ts';

await load('analysis-nightly');
