import { load } from './load.js';

await load('analysis', 'quick');
