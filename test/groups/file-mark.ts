import test from 'ava';
import { beginFile } from './stopwatch.ts';

// AVA doesn't say which file has declared a test. So while tests are weighed, this module is loaded before each file, with its path as the
// query. Tests run in the order of their declaration, the serial ones first, so these two run before the file's tests of their kind.

const file = new URL(import.meta.url).search.slice(1);

test.serial(`the serial tests of ${file} begin`, beginFile, file);
test(`the other tests of ${file} begin`, beginFile, file);
