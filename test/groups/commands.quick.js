import { load } from './load.js';

await load('commands', 'quick');
