import type { Scene } from './scene.ts';

export const configScenes: readonly Scene[] = [];
