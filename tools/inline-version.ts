import type { Plugin } from 'rolldown';
import { packageVersion } from '../src/base/platform/version.ts';

/** Inlines the version. The page and the executable have no package.json, and neither has a program that bundles the library. */
export const inlineVersion: Plugin = {
  name: 'version',
  load: (path) => (/platform[/\\]version\.ts$/.test(path) ? `export const packageVersion = () => '${packageVersion()}';` : null),
};
