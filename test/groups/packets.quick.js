import { load } from './load.js';

await load('packets', 'quick');
