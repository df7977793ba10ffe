import { SCENES, testDisturbances } from './check.ts';

testDisturbances(SCENES, 1);
