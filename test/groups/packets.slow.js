import { load } from './load.js';

await load('packets', 'slow');
