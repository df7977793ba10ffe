import { load } from './load.js';

await load('analysis', 'slow');
