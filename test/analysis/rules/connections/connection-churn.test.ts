import test from 'ava';
import { findingsIn } from '../scene.ts';
import { scenes } from './connection-churn.scenes.ts';

test('the advice names neither a client that never writes nor one that wrote once', async (t) => {
  const scene = scenes.find(({ about }) => about.startsWith('one client among others'));
  const findings = await findingsIn(scene?.trigger ?? []);
  t.regex(findings.find(({ code }) => code === 'connection-churn')?.advice ?? '', /for all writes of client "shop"\.$/);
});
