import type { Scene } from './scene.ts';

export const groupScenes: readonly Scene[] = [];
